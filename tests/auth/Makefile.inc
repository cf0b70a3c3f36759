# Unit tests of src/auth. They use the client and the fake service of tests/api.

check_PROGRAMS += tests/auth/test_login_cache
tests_auth_test_login_cache_LDADD = $(api_test_libs)
check_PROGRAMS += tests/auth/test_accounts
tests_auth_test_accounts_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=key_set_reach
tests_auth_test_accounts_LDADD = $(api_test_libs)
check_PROGRAMS += tests/auth/test_inquiry
tests_auth_test_inquiry_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=users_explain
tests_auth_test_inquiry_LDADD = $(api_test_libs)
check_PROGRAMS += tests/auth/test_throttle
tests_auth_test_throttle_LDADD = $(api_test_libs)
check_PROGRAMS += tests/auth/test_users
tests_auth_test_users_LDADD = $(api_test_libs)
