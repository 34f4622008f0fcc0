/* counters.ld - gives gcov's counters pages of their own, which counters.c replaces
   with a file. No supported system has pages of more than 64 KB. */
SECTIONS {
    .counters (NOLOAD) : ALIGN(65536) {
        HIDDEN(counters_begin = .);
        *(.bss.__gcov[0-9]*)
        . = ALIGN(65536);
        HIDDEN(counters_end = .);
    }
    HIDDEN(counters_build_id = ADDR(.note.gnu.build-id) + 16);
} INSERT BEFORE .bss;

/* A pointer to the description of each object file. */
SECTIONS {
    gcov_info : ALIGN(8) {
        HIDDEN(counted_begin = .);
        KEEP(*(gcov_info))
        HIDDEN(counted_end = .);
    }
} INSERT AFTER .data;
