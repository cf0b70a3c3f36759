/* handlers.h -- declares the handlers that routes.c refers to. A handler's name tells its source
 * file: api_kv_get is in kv.c, for example. */
#ifndef API_HANDLERS_H
#define API_HANDLERS_H

#include "api/exchange/exchange.h"

exchange_callback api_kv_get, api_kv_write;
exchange_callback api_ttl_get;
exchange_callback api_syntax_check;
exchange_callback api_syntax_check_yaml;
exchange_callback api_listing_get;
exchange_callback api_sizes_get;
exchange_callback api_watch_get;
bool watch_is_requested(const struct exchange *x);
exchange_callback api_bulk_write;
exchange_callback api_txn_post, api_txn_delete_prefix;
exchange_callback api_history_get_key, api_history_get_prefix;
exchange_callback api_undo_post, api_erase_post;
exchange_callback api_archive_report;
exchange_callback api_backup_get, api_backup_put, api_backup_list, api_backup_get_scheduled;
exchange_callback api_backup_request, api_backup_get_request;
exchange_callback api_cluster_get, api_cluster_get_members, api_cluster_transfer;
exchange_callback api_members_add, api_members_update, api_members_remove, api_members_join, api_members_get_identity,
    api_members_invite;
exchange_callback api_info_root, api_info_status, api_info_livez, api_info_readyz, api_info_leader;
exchange_callback api_health_checks_live, api_health_checks_ready;
bool health_checks_are_requested(const struct exchange *x);
exchange_callback api_metrics_get;
bool metrics_are_public(const struct exchange *x);
exchange_callback api_events_get, api_samples_get;
exchange_callback api_activity_get;
exchange_callback api_user_get, api_user_sign_out;
exchange_callback api_users_list;
exchange_callback api_users_add, api_users_grant, api_users_revoke, api_users_rotate, api_users_limit, api_users_remove,
    api_users_checks; /* in users_change.c */
exchange_callback api_page_get, api_page_get_file, api_page_redirect, api_page_get_openapi;

#endif
