FUZZED.grading/linear := linear
