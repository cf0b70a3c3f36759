# Real members under several faults at a time.

EXTRA_DIST += tests/nemesis/scenarios.sh $(srcdir)/tests/nemesis/*.py

nemesis_programs = tests/nemesis/clock.so$(EXEEXT) tests/nemesis/check_history$(EXEEXT)
tests/nemesis/scenarios.log: tests/e2e/tools/iofault.so$(EXEEXT) $(nemesis_programs)
EXTRA_PROGRAMS += tests/nemesis/clock.so tests/nemesis/check_history
tests_nemesis_clock_so_SOURCES = tests/nemesis/clock.c
# The thread sanitizer would take the clock's atomic variables for synchronization, and miss races.
tests_nemesis_clock_so_CFLAGS = $(AM_CFLAGS) -fPIC -fno-sanitize=all -U_FORTIFY_SOURCE
tests_nemesis_clock_so_LDFLAGS = -shared
tests_nemesis_clock_so_LDADD = -ldl
tests_nemesis_check_history_SOURCES = tests/nemesis/check_history.c tests/linear.c tests/linear.h
tests_nemesis_check_history_LDADD = libbase.a $(XXHASH_LIBS)
nemesis: all tests/e2e/tools/iofault.so$(EXEEXT) $(nemesis_programs) $(POWER_DISK)
.PHONY: nemesis
