# Needs Debian's autoconf, automake and pkg-config, nothing else (src/README, DEPENDENCIES).
AC_PREREQ([2.69])
AC_INIT([raftd], [0.10.0])
AC_CONFIG_SRCDIR([src/raft/raft.h])
AC_CONFIG_AUX_DIR([build-aux])
AM_INIT_AUTOMAKE([1.15 foreign subdir-objects -Wall])
AM_SILENT_RULES([yes])

# Whether the person who configures chose CFLAGS: sanitizers and coverage want another default than "-g -O2".
AS_IF([test -n "${CFLAGS+set}"], [raftd_own_cflags=yes], [raftd_own_cflags=no])

# scripts/build/find-compiler.sh has the required versions.
AS_IF([test -n "$host_alias"], [: "${CC:=$host_alias-gcc}"])
CC=$(CC=$CC "$srcdir/scripts/build/find-compiler.sh") || AC_MSG_ERROR([no suitable C compiler])
AC_PROG_CC
AC_MSG_CHECKING([whether $CC builds for Linux with glibc])
AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#include <stdio.h>]], [[return __linux__ + __GLIBC__;]])],
  [AC_MSG_RESULT([yes])],
  [AC_MSG_RESULT([no])
   AC_MSG_ERROR([raftd needs Linux with glibc; elsewhere, use the container image (man/raftd-containers.7)])])
AC_SUBST([ARFLAGS], [cr]) # automake's "cru" makes ar warn
AM_PROG_AR
AC_PROG_RANLIB
AC_CHECK_TOOL([NM], [nm], [nm])
m4_ifndef([PKG_PROG_PKG_CONFIG], [m4_fatal([pkg.m4 is missing: apt-get install pkg-config])])
PKG_PROG_PKG_CONFIG
AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([raftd needs pkg-config to build: apt-get install pkg-config])])

# ---- switches ----

AC_ARG_ENABLE([hardening],
  [AS_HELP_STRING([--disable-hardening], [no stack protector, fortified libc calls, PIE, read-only relocations])],
  [], [enable_hardening=yes])
AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers=LIST], [build with these: "address,undefined" or "thread"])],
  [], [enable_sanitizers=no])
AC_ARG_ENABLE([invariants],
  [AS_HELP_STRING([--enable-invariants], [check the invariants of the core, the shared state and the index of the update queue])],
  [], [enable_invariants=no])
AC_ARG_ENABLE([failpoints],
  [AS_HELP_STRING([--enable-failpoints], [for tests: places where the process ends as by kill -9 (src/base/failpoint.h)])],
  [], [enable_failpoints=no])
AC_ARG_ENABLE([yields],
  [AS_HELP_STRING([--enable-yields], [threads give way at locks and wakes, by chance; default with the thread sanitizer])],
  [], [enable_yields=default])
AC_ARG_ENABLE([coverage],
  [AS_HELP_STRING([--enable-coverage], [count the lines that tests reach (gcov)])],
  [], [enable_coverage=no])
AC_ARG_ENABLE([fuzzers],
  [AS_HELP_STRING([--enable-fuzzers], [build the libFuzzer programs of tests/fuzz; needs CC=clang-22])],
  [], [enable_fuzzers=no])
AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [a warning ends the build])],
  [], [enable_werror=no])

AS_CASE([$enable_sanitizers],
  [no], [],
  [yes], [enable_sanitizers=address,undefined],
  [*thread*address*|*address*thread*], [AC_MSG_ERROR([the thread and address sanitizers exclude each other])])
AS_IF([test "$enable_yields" = default],
  [AS_CASE([$enable_sanitizers], [*thread*], [enable_yields=yes], [enable_yields=no])])

# ---- flags of the compiler ----

# RAFTD_NEED_FLAGS(WHAT, CFLAGS, LDFLAGS): ends configure unless a program links with these.
AC_DEFUN([RAFTD_NEED_FLAGS], [
  AC_MSG_CHECKING([whether $CC can build with $2])
  raftd_saved_cflags=$CFLAGS raftd_saved_ldflags=$LDFLAGS
  CFLAGS="$CFLAGS $2" LDFLAGS="$LDFLAGS $3"
  AC_LINK_IFELSE([$4],
    [AC_MSG_RESULT([yes])],
    [AC_MSG_RESULT([no])
     AC_MSG_ERROR([$1 need a compiler that links with $2 (config.log says why it does not)])])
  CFLAGS=$raftd_saved_cflags LDFLAGS=$raftd_saved_ldflags
])

# scripts/lib/lint-c.sh reads this list. countof belongs to the next standard; GCC accepts it, but
# clang would warn.
raftd_warnings="-Wall -Wextra -Wpedantic -Wshadow -Wmissing-prototypes -Wwrite-strings -Wcast-qual
  -Wformat=2 -Wundef -Wvla -Wswitch-enum -Wno-c2y-extensions"

RAFTD_CPPFLAGS=
RAFTD_CFLAGS=$(echo -std=gnu23 -pthread $raftd_warnings)
# Handlers of civetweb have some 79 KB of stack: what is large goes on the heap.
RAFTD_SRC_CFLAGS="-Wconversion -Wframe-larger-than=32768"
# Debuggers and Debian's tools find a program's symbols by its build ID.
RAFTD_LDFLAGS="-pthread -Wl,--build-id"
AS_IF([test "$enable_werror" != no], [RAFTD_CFLAGS="$RAFTD_CFLAGS -Werror"])

AS_IF([test "$enable_invariants" != no], [RAFTD_CPPFLAGS="$RAFTD_CPPFLAGS -DRAFTD_INVARIANTS=1"])

AS_IF([test "$enable_failpoints" != no], [RAFTD_CPPFLAGS="$RAFTD_CPPFLAGS -DRAFTD_FAILPOINTS=1"])
AM_CONDITIONAL([FAILPOINTS], [test "$enable_failpoints" != no])

# In front of each file, so that no caller of a lock needs to know of it.
AS_IF([test "$enable_yields" != no], [RAFTD_CPPFLAGS="$RAFTD_CPPFLAGS -include \$(top_srcdir)/tests/yield.h"])
AM_CONDITIONAL([YIELDS], [test "$enable_yields" != no])

FUZZ_LDFLAGS=
AS_IF([test "$enable_fuzzers" != no],
  [RAFTD_NEED_FLAGS([fuzzers], [-fsanitize=fuzzer-no-link], [-fsanitize=fuzzer],
     [AC_LANG_SOURCE([[#include <stddef.h>
                       #include <stdint.h>
                       int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) { return data && size > 9 ? 0 : 0; }]])])
   AS_IF([test "$enable_sanitizers" = no], [enable_sanitizers=address,undefined])
   RAFTD_CFLAGS="$RAFTD_CFLAGS -fsanitize=fuzzer-no-link"
   FUZZ_LDFLAGS=-fsanitize=fuzzer])
AM_CONDITIONAL([FUZZERS], [test "$enable_fuzzers" != no])

CK_FORK=yes
AS_IF([test "$enable_sanitizers" != no],
  [CK_FORK=no
   RAFTD_NEED_FLAGS([sanitizers], [-fsanitize=$enable_sanitizers], [], [AC_LANG_PROGRAM])
   AS_IF([test $raftd_own_cflags = no], [CFLAGS="-g -O1"])
   RAFTD_CFLAGS="$RAFTD_CFLAGS -fsanitize=$enable_sanitizers -fno-sanitize-recover=all -fno-omit-frame-pointer"
   RAFTD_LDFLAGS="$RAFTD_LDFLAGS -fsanitize=$enable_sanitizers"])
AS_IF([test "$enable_coverage" != no],
  [AS_IF([test $raftd_own_cflags = no], [CFLAGS="-g -O0"])
   RAFTD_CFLAGS="$RAFTD_CFLAGS --coverage"
   RAFTD_LDFLAGS="$RAFTD_LDFLAGS --coverage"])

AS_IF([test "$enable_hardening" != no],
  [RAFTD_CFLAGS="$RAFTD_CFLAGS -fstack-protector-strong -fPIE"
   RAFTD_LDFLAGS="$RAFTD_LDFLAGS -pie -Wl,-z,relro -Wl,-z,now"
   # Fortified calls need an optimising compiler, and hide from the sanitizers what these would see.
   AS_IF([test "$enable_sanitizers" = no],
     [AC_MSG_CHECKING([whether libc calls can be fortified])
      raftd_saved_cflags=$CFLAGS
      CFLAGS="$CFLAGS -Werror -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3"
      AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#include <stdio.h>
#ifndef __OPTIMIZE__
#error "needs -O"
#endif]])],
        [AC_MSG_RESULT([yes])
         RAFTD_CPPFLAGS="$RAFTD_CPPFLAGS -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3"],
        [AC_MSG_RESULT([no, CFLAGS do not optimise])])
      CFLAGS=$raftd_saved_cflags])])

# ---- libraries ----

# What is missing or too old is collected, so that one run names all of it.
raftd_missing= raftd_packages= raftd_too_old=

# RAFTD_MISSING(NAME, DEBIAN-PACKAGE)
AC_DEFUN([RAFTD_MISSING], [
  raftd_missing="$raftd_missing${raftd_missing:+, }$1"
  raftd_packages="$raftd_packages $2"
])

# RAFTD_LIBRARY(PREFIX, PKG-CONFIG-MODULE, MINIMUM-VERSION, DEBIAN-PACKAGE, [OTHER-MODULES])
AC_DEFUN([RAFTD_LIBRARY], [
  PKG_CHECK_MODULES([$1], [$2 >= $3 $5], [],
    [AS_IF([$PKG_CONFIG --exists '$2 < $3'],
       [raftd_found=$($PKG_CONFIG --modversion $2)
        raftd_too_old="$raftd_too_old${raftd_too_old:+, }$2 $3 or later (found ${raftd_found:-no version in $2.pc})"],
       [RAFTD_MISSING([$2], [$4])])])
])

AC_CHECK_HEADER([pthread.h], [], [RAFTD_MISSING([pthread], [libc6-dev])])

# Debian 12's civetweb has no .pc file.
CIVETWEB_LIBS=
raftd_saved_libs=$LIBS
AC_CHECK_HEADER([civetweb.h],
  [AC_SEARCH_LIBS([mg_start], [civetweb], [CIVETWEB_LIBS=-lcivetweb],
     [RAFTD_MISSING([civetweb], [libcivetweb-dev])], [-pthread -ldl])],
  [RAFTD_MISSING([civetweb], [libcivetweb-dev])])
LIBS=$raftd_saved_libs

# The minimums are the versions of Debian 12. Its nghttp2 has the limit on stream resets
# (CVE-2023-44487), which otherwise needs 1.57.
RAFTD_LIBRARY([LMDB], [lmdb], [0.9.24], [liblmdb-dev])
RAFTD_LIBRARY([XXHASH], [libxxhash], [0.8.1], [libxxhash-dev])
RAFTD_LIBRARY([LZ4], [liblz4], [1.9.4], [liblz4-dev])
RAFTD_LIBRARY([CRYPTO], [libssl], [3.0.0], [libssl-dev], [libcrypto])
RAFTD_LIBRARY([CRYPT], [libxcrypt], [4.4], [libcrypt-dev])
RAFTD_LIBRARY([NGHTTP2], [libnghttp2], [1.52], [libnghttp2-dev])
RAFTD_LIBRARY([YAML], [yaml-0.1], [0.2.5], [libyaml-dev])
RAFTD_LIBRARY([JANSSON], [jansson], [2.14], [libjansson-dev])
RAFTD_LIBRARY([CURL], [libcurl], [7.88], [libcurl4-openssl-dev])
RAFTD_LIBRARY([PCRE2], [libpcre2-8], [10.42], [libpcre2-dev])
RAFTD_LIBRARY([CHECK], [check], [0.15], [check])

AS_IF([command -v apt-get >/dev/null],
  [raftd_advice="apt-get install$raftd_packages"],
  [raftd_advice="install this system's counterparts of Debian's$raftd_packages"])
AS_IF([test -n "$raftd_too_old"],
  [AC_MSG_ERROR([raftd needs $raftd_too_old.
Select newer libraries with PKG_CONFIG_PATH, CPPFLAGS and LDFLAGS, or use the container image
(man/raftd-containers.7).${raftd_missing:+ It also needs $raftd_missing: $raftd_advice}])])
AS_IF([test -n "$raftd_missing"], [AC_MSG_ERROR([raftd needs $raftd_missing: $raftd_advice])])

# A test alone wants it: power cuts of real members.
PKG_CHECK_MODULES([FUSE], [fuse3 >= 3.10], [raftd_fuse=yes], [raftd_fuse=no])
AM_CONDITIONAL([FUSE], [test $raftd_fuse = yes])

AC_SUBST([RAFTD_CPPFLAGS])
AC_SUBST([RAFTD_CFLAGS])
AC_SUBST([RAFTD_SRC_CFLAGS])
AC_SUBST([RAFTD_LDFLAGS])
AC_SUBST([FUZZ_LDFLAGS])
AC_SUBST([CK_FORK])
AC_SUBST([CIVETWEB_LIBS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([
  raftd $PACKAGE_VERSION: $CC $CFLAGS
  hardening $enable_hardening, sanitizers $enable_sanitizers, yields $enable_yields, invariants $enable_invariants, failpoints $enable_failpoints, coverage $enable_coverage, fuzzers $enable_fuzzers])
