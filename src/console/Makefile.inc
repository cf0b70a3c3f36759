# The files are compiled into libapi.a, which serves them.
console_files = \
	src/console/activity_tab.js \
	src/console/api.js \
	src/console/archive.js \
	src/console/backups_tab.js \
	src/console/bytes.js \
	src/console/cluster_tab.js \
	src/console/console.css \
	src/console/crumbs.js \
	src/console/deletion.js \
	src/console/dialog.js \
	src/console/diff.js \
	src/console/dom.js \
	src/console/download.js \
	src/console/editor.js \
	src/console/edits.js \
	src/console/events_tab.js \
	src/console/graphs.js \
	src/console/health.js \
	src/console/history_search.js \
	src/console/history_tab.js \
	src/console/icon.svg \
	src/console/index.html \
	src/console/key_facts.js \
	src/console/key_panel.js \
	src/console/keys_tab.js \
	src/console/live.js \
	src/console/main.js \
	src/console/mask.js \
	src/console/members.js \
	src/console/password_dialog.js \
	src/console/recent.js \
	src/console/route.js \
	src/console/samples.js \
	src/console/secrets.js \
	src/console/session.js \
	src/console/sign_in.js \
	src/console/sizes_tab.js \
	src/console/syntax.js \
	src/console/table.js \
	src/console/undo.js \
	src/console/user_dialogs.js \
	src/console/users_tab.js \
	src/console/value.js \
	src/console/words.js \
	src/console/writes.js
nodist_libapi_a_SOURCES += page_files.c
CLEANFILES += page_files.c
EXTRA_DIST += $(console_files) src/console/README scripts/build/embed-page.sh
page_files.c: $(console_files) $(srcdir)/scripts/build/embed-page.sh
	$(AM_V_GEN)$(srcdir)/scripts/build/embed-page.sh console_files $(console_files:%=$(srcdir)/%) >$@.new && mv $@.new $@
