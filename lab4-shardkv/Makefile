# `make test` here is `make test` at the top, for this lab alone.
THIS_LAB := LAB=4
include ../grading/make/from-lab.mk
