# sanitizer.mk - tries AddressSanitizer on this machine, before a command relies on it.
#
# The script try-sanitizer leaves a file for each check that cannot run. Without the
# sanitizer, `make test` and `make points` do all else, and run-tests prints that file.
# A variant such as asan has nothing else to do, and stops.

# This admits the libraries of /etc/ld.so.preload. runner/checks.c sets it too.
PORTABLE_OPTIONS := verify_asan_link_order=0
TRY_SANITIZER     = grading/make/try-sanitizer $(@D) $(CC) $(SANITIZERS) $(FIXED_ADDRESS)

# --- The memory check, whose runs ignore the user's settings ---

# Only a recipe may use this, since the trial must have ended.
CAN_SANITIZE = $(if $(file <$(CHECKED)/no-memory-check),,1)

test: $(if $(CHECKS),$(CHECKED)/try-sanitizer)
points: $(CHECKED)/try-sanitizer
$(CHECKED)/try-sanitizer: FORCE | $(READY)
	@LD_PRELOAD= LSAN_OPTIONS= ASAN_OPTIONS=$(PORTABLE_OPTIONS) $(TRY_SANITIZER) || true

# --- Variants in which all code has the sanitizer ---

ifneq ($(findstring -fsanitize=address,$(FLAGS.$(VARIANT))),)
unexport LD_PRELOAD
USERS_OPTIONS := $(ASAN_OPTIONS)
LEAK_OPTION    = $(if $(file <$(OUT)/no-leak-check),:detect_leaks=0)
override export ASAN_OPTIONS = $(PORTABLE_OPTIONS):$(USERS_OPTIONS)$(LEAK_OPTION)

# The trial comes before the build, which would end in a linker's error after a minute.
ifneq ($(filter test gdb trace sim hunt search show steer replay regressions,$(COMMANDS)),)
.PHONY: $(OUT)/try-sanitizer
$(OUT)/flags: | $(OUT)/try-sanitizer
$(OUT)/try-sanitizer: | $(READY)
	@$(TRY_SANITIZER) || { cat $(@D)/no-memory-check >&2; exit 2; }
	@[ ! -e $(@D)/no-leak-check ] || cat $(@D)/no-leak-check
endif
endif
