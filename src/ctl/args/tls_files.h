/* tls_files.h -- checks the -ca, -cert and -key files before any request is sent. */
#ifndef CTL_ARGS_TLS_FILES_H
#define CTL_ARGS_TLS_FILES_H

#include "ctl/client/client.h"

/* Exits if one of the files cannot be used. */
void tls_files_check(const struct client_options *o);

#endif
