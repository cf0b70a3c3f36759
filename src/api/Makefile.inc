noinst_LIBRARIES += libapi.a
libapi_a_SOURCES = \
	src/api/admin/archive.c \
	src/api/admin/archive.h \
	src/api/admin/backup.c \
	src/api/admin/cluster.c \
	src/api/admin/info.c \
	src/api/admin/members.c \
	src/api/api.h \
	src/api/dispatch.c \
	src/api/exchange/access.c \
	src/api/exchange/access.h \
	src/api/exchange/body.c \
	src/api/exchange/body.h \
	src/api/exchange/etag.c \
	src/api/exchange/etag.h \
	src/api/exchange/exchange.c \
	src/api/exchange/exchange.h \
	src/api/exchange/exchange_memory.c \
	src/api/exchange/forwarded.c \
	src/api/exchange/forwarded.h \
	src/api/exchange/json_body.c \
	src/api/exchange/json_body.h \
	src/api/exchange/json_fields.h \
	src/api/exchange/key_calls.c \
	src/api/exchange/pieces.c \
	src/api/exchange/pieces.h \
	src/api/exchange/query.c \
	src/api/exchange/query.h \
	src/api/exchange/rate_limits.c \
	src/api/exchange/rate_limits.h \
	src/api/exchange/refusal.c \
	src/api/exchange/refusal.h \
	src/api/exchange/request_families.c \
	src/api/exchange/request_families.h \
	src/api/handlers.h \
	src/api/history/erase.c \
	src/api/history/filter_query.c \
	src/api/history/filter_query.h \
	src/api/history/history.c \
	src/api/history/past.c \
	src/api/history/past.h \
	src/api/history/undo.c \
	src/api/history/undo_txn.c \
	src/api/history/undo_txn.h \
	src/api/kv/bulk.c \
	src/api/kv/bulk.h \
	src/api/kv/dry_run.c \
	src/api/kv/dry_run.h \
	src/api/kv/kv.c \
	src/api/kv/listing.c \
	src/api/kv/listing.h \
	src/api/kv/sizes.c \
	src/api/kv/syntax.c \
	src/api/kv/ttl.c \
	src/api/kv/txn.c \
	src/api/kv/watch.c \
	src/api/kv/watch_lines.c \
	src/api/kv/watch_lines.h \
	src/api/kv/watch_time.c \
	src/api/kv/watch_time.h \
	src/api/kv/watch_users.c \
	src/api/kv/watch_users.h \
	src/api/limits.h \
	src/api/monitoring/activity.c \
	src/api/monitoring/activity_response.c \
	src/api/monitoring/activity_rows.c \
	src/api/monitoring/activity_rows.h \
	src/api/monitoring/activity_waiting.c \
	src/api/monitoring/activity_waiting.h \
	src/api/monitoring/activity_watches.c \
	src/api/monitoring/activity_watches.h \
	src/api/monitoring/health_checks.c \
	src/api/monitoring/metrics.c \
	src/api/monitoring/metrics_requests.c \
	src/api/monitoring/metrics_requests.h \
	src/api/monitoring/metrics_text.c \
	src/api/monitoring/metrics_text.h \
	src/api/monitoring/recent.c \
	src/api/page.c \
	src/api/page.h \
	src/api/page_file.h \
	src/api/profiles/profile.c \
	src/api/profiles/profile.h \
	src/api/profiles/profile_balsa.c \
	src/api/profiles/profile_raftexample.c \
	src/api/profiles/profile_shaj13.c \
	src/api/routes.c \
	src/api/routes.h \
	src/api/users/last_uses.c \
	src/api/users/last_uses.h \
	src/api/users/permissions_text.c \
	src/api/users/permissions_text.h \
	src/api/users/revoke_message.c \
	src/api/users/revoke_message.h \
	src/api/users/sign_out.c \
	src/api/users/token_fields.c \
	src/api/users/token_fields.h \
	src/api/users/user.c \
	src/api/users/user_request.c \
	src/api/users/user_request.h \
	src/api/users/users_change.c \
	src/api/users/users_list.c
libapi_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

nodist_libapi_a_SOURCES = openapi_files.c
CLEANFILES += openapi.json openapi_files.c
EXTRA_DIST += src/api/openapi.json.in
openapi.json: src/api/openapi.json.in Makefile
	$(AM_V_GEN)sed 's/[@]PACKAGE_VERSION[@]/$(PACKAGE_VERSION)/' $(srcdir)/src/api/openapi.json.in >$@.new && mv $@.new $@
openapi_files.c: openapi.json $(srcdir)/scripts/build/embed-page.sh
	$(AM_V_GEN)$(srcdir)/scripts/build/embed-page.sh openapi_files openapi.json >$@.new && mv $@.new $@

EXTRA_DIST += src/api/README
