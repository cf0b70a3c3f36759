# The build is not recursive: this file includes a Makefile.inc from each directory of src and tests.
# Each layer is a library (src/README). Source lists are sorted, one file per line. A program's LDADD
# lists the layers from the top down, then the external libraries.

AM_CPPFLAGS = -I$(top_srcdir)/src -D_GNU_SOURCE $(RAFTD_CPPFLAGS)
AM_CFLAGS = $(RAFTD_CFLAGS) $(LMDB_CFLAGS) $(XXHASH_CFLAGS) $(LZ4_CFLAGS) $(CRYPTO_CFLAGS) $(CRYPT_CFLAGS) $(JANSSON_CFLAGS) $(NGHTTP2_CFLAGS) $(PCRE2_CFLAGS) $(CHECK_CFLAGS)
AM_LDFLAGS = $(RAFTD_LDFLAGS)

noinst_LIBRARIES =
bin_PROGRAMS =
noinst_PROGRAMS =
EXTRA_DIST =
EXTRA_PROGRAMS =
CLEANFILES = $(EXTRA_PROGRAMS)

# From the lowest layer up.
include src/base/Makefile.inc
include src/raft/Makefile.inc
include src/wire/Makefile.inc
include src/store/Makefile.inc
include src/etcd_files/Makefile.inc
include src/net/Makefile.inc
include src/server/Makefile.inc
include src/front/Makefile.inc
include src/auth/Makefile.inc
include src/api_common/Makefile.inc
include src/api/Makefile.inc
include src/console/Makefile.inc
include src/etcd/Makefile.inc
include src/cmd/Makefile.inc
include src/dev/Makefile.inc
include src/ctl/Makefile.inc
include tests/Makefile.inc

# ---- man pages, scripts, other files ----

dist_man_MANS = man/raftd.8 man/raftd-console.7 man/raftd-containers.7 man/raftd-etcd.7 man/raftd-history.7 \
	man/raftd-http.7 man/raftd-kubernetes.7 man/raftd-metrics.7 man/raftd-migration.7 \
	man/raftd-operations.7 man/raftd-profiles.7 man/raftd-protocol.7 \
	man/raftd-recipes.7 man/raftd-recovery.7 man/raftd-security.7 man/raftd-tutorial.7 man/raftd-upgrading.7
dist_doc_DATA = README LICENSE
dist_pkgdata_DATA = scripts/alerts/raftd.rules.yml scripts/alerts/raftd.dashboard.json
examplesdir = $(pkgdatadir)/examples
dist_examples_DATA = scripts/examples/raftd_client.mjs scripts/examples/raftd_client.py \
	scripts/examples/raftd_client_aio.py

# The walk-throughs of other systems call raftd by these names (raftd-profiles(7)).
profilenames = raftexample raft
profiledir = $(libexecdir)/raftd
walkthroughdir = $(pkgdatadir)/walkthrough
dist_walkthrough_DATA = scripts/walkthrough/Procfile
dist_walkthrough_SCRIPTS = \
	scripts/walkthrough/startn1.sh scripts/walkthrough/startn2.sh scripts/walkthrough/startn3.sh \
	scripts/walkthrough/pump.sh
install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(profiledir)'
	for name in $(profilenames); do \
		rm -f '$(DESTDIR)$(profiledir)'/$$name && \
		ln -s '$(bindir)/raftd$(EXEEXT)' '$(DESTDIR)$(profiledir)'/$$name || exit 1; \
	done
uninstall-hook:
	for name in $(profilenames); do rm -f '$(DESTDIR)$(profiledir)'/$$name; done
	-rmdir '$(DESTDIR)$(profiledir)'

# The services, their user and directories. systemd searches these paths under /usr and /usr/local.
unitdir = $(prefix)/lib/systemd/system
sysusersdir = $(prefix)/lib/sysusers.d
tmpfilesdir = $(prefix)/lib/tmpfiles.d
install-data-local:
	$(MKDIR_P) '$(DESTDIR)$(unitdir)' '$(DESTDIR)$(sysusersdir)' '$(DESTDIR)$(tmpfilesdir)'
	sed 's|^ExecStart=/usr/bin|ExecStart=$(bindir)|' $(srcdir)/scripts/debian/raftd.service \
		>'$(DESTDIR)$(unitdir)/raftd.service'
	sed 's|^ExecStart=/usr/bin|ExecStart=$(bindir)|' $(srcdir)/scripts/debian/raftd.raftd-archive.service \
		>'$(DESTDIR)$(unitdir)/raftd-archive.service'
	chmod 644 '$(DESTDIR)$(unitdir)/raftd.service' '$(DESTDIR)$(unitdir)/raftd-archive.service'
	$(INSTALL_DATA) $(srcdir)/scripts/debian/raftd.sysusers '$(DESTDIR)$(sysusersdir)/raftd.conf'
	$(INSTALL_DATA) $(srcdir)/scripts/debian/raftd.tmpfiles '$(DESTDIR)$(tmpfilesdir)/raftd.conf'
uninstall-local:
	rm -f '$(DESTDIR)$(unitdir)/raftd.service' '$(DESTDIR)$(unitdir)/raftd-archive.service' \
		'$(DESTDIR)$(sysusersdir)/raftd.conf' '$(DESTDIR)$(tmpfilesdir)/raftd.conf'

EXTRA_DIST += \
	.ci/run \
	.clang-format \
	.clang-tidy \
	.shellcheckrc \
	scripts/alerts/test-outages.yml \
	scripts/alerts/test.yml \
	scripts/bench/archive.sh \
	scripts/bench/etcd-clusters.sh \
	scripts/bench/etcd-tables.awk \
	scripts/bench/etcd.sh \
	scripts/bench/http.sh \
	scripts/bench/install.sh \
	scripts/bench/lib.sh \
	scripts/bench/move.sh \
	scripts/bench/quotas.sh \
	scripts/bench/scale.sh \
	scripts/bench/sharing.sh \
	scripts/bench/start.sh \
	scripts/bench/steal.sh \
	scripts/bench/users-cluster.sh \
	scripts/bench/users.sh \
	scripts/build/fetch-sources.sh \
	scripts/build/find-compiler.sh \
	scripts/build/make-relocatable.sh \
	scripts/check/advice.py \
	scripts/check/banned.sh \
	scripts/check/comments.sh \
	scripts/check/cppcheck.cfg \
	scripts/check/eslint.config.mjs \
	scripts/check/ruff.toml \
	scripts/check/wording.sh \
	scripts/clients/node/LICENSE \
	scripts/clients/node/README.md \
	scripts/clients/node/job_queue.mjs \
	scripts/clients/node/package.json \
	scripts/clients/node/raftd_client.mjs \
	scripts/clients/node/types/raftd_client.d.mts \
	scripts/clients/python/LICENSE \
	scripts/clients/python/README.md \
	scripts/clients/python/job_queue.py \
	scripts/clients/python/pyproject.toml \
	scripts/clients/python/raftd_client/__init__.py \
	scripts/clients/python/raftd_client/aio.py \
	scripts/clients/python/raftd_client/job_queue.py \
	scripts/clients/python/raftd_client/py.typed \
	scripts/cluster.sh \
	scripts/containers \
	scripts/debian \
	scripts/lib/arm64.sh \
	scripts/lib/common.sh \
	scripts/lib/lint-c.sh \
	scripts/lib/members.sh \
	scripts/lib/one-test.sh \
	scripts/lib/packages-of.sh \
	scripts/lib/platform.sh \
	scripts/lib/released.sh \
	scripts/lib/releases.sh \
	scripts/lib/results.sh \
	scripts/lib/tests-of.sh \
	scripts/lint.sh \
	scripts/package.sh \
	scripts/quickstart \
	scripts/soak/crash-loop.sh \
	scripts/soak/fuzz.sh \
	scripts/soak/power-hunt.sh \
	scripts/soak/soak.sh \
	scripts/soak/valgrind.sh \
	scripts/soak/walkthroughs.sh \
	scripts/test \
	src/README \
	src/STYLE

# For editors. clangd finds it in build/. A new source file changes the Makefile.
noinst_DATA = compile_commands.json
CLEANFILES += compile_commands.json
EXTRA_DIST += scripts/build/compile-commands.sh
compile_commands.json: Makefile $(srcdir)/scripts/build/compile-commands.sh
	$(AM_V_GEN)$(srcdir)/scripts/build/compile-commands.sh '$(abs_top_srcdir)' $(COMPILE) -I$(top_srcdir)/tests \
		$(CURL_CFLAGS) $(FUSE_CFLAGS) >$@.new && mv $@.new $@

lint:
	RAFTD_BUILD=$(abs_builddir) $(top_srcdir)/scripts/lint.sh
.PHONY: lint
