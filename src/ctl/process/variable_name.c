/* The spelling of variable names, and the list of reserved names. */
#include "ctl/process/variable_name.h"

#include <ctype.h>
#include <fnmatch.h>

#include "base/check.h"
#include "base/text.h"

/* Permission to write a key must not imply permission to run code on the machines that read it.
 * These patterns select code to load, commands to run, or peers to trust. */
static const char reserved_names[] =
    /* the dynamic linker and the C library */
    "PATH LD_* DYLD_* GLIBC_* MALLOC_* GCONV_PATH GETCONF_DIR LOCPATH NLSPATH TZDIR TMPDIR HOSTALIASES "
    "LOCALDOMAIN RES_OPTIONS RESOLV_* "
    /* shells, and the locations of startup files */
    "BASH* ENV IFS SHELL SHELLOPTS CDPATH FPATH GLOBIGNORE PS[0-4] PROMPT_COMMAND ZDOTDIR HOME XDG_* "
    "INPUTRC TERMINFO* TERMCAP "
    /* language runtimes */
    "PYTHON* PERL* RUBY* GEM_HOME GEM_PATH BUNDLE_GEMFILE NODE_OPTIONS NODE_PATH NODE_REPL_* NPM_CONFIG_* "
    "BUN_OPTIONS CLASSPATH JAVA_HOME *JAVA_OPTS *JAVA_OPTIONS JAVA_TOOL_OPTIONS JVM_OPTS CATALINA_OPTS "
    "LUA_* PHPRC PHP_INI_SCAN_DIR TCLLIBPATH R_PROFILE* R_LIBS* ERL_*FLAGS ERL_LIBS ELIXIR_ERL_OPTIONS "
    "DOTNET_STARTUP_HOOKS DOTNET_ADDITIONAL_DEPS DOTNET_ROOT* CORECLR_* GOFLAGS "
    /* commands and plugins that other programs run */
    "EDITOR VISUAL PAGER MANPAGER BROWSER LESSOPEN LESSCLOSE *_ASKPASS GIT_SSH* GIT_CONFIG* GIT_DIR "
    "GIT_EXEC_PATH GIT_EXTERNAL_DIFF GIT_EDITOR GIT_PAGER GIT_PROXY_COMMAND GIT_TEMPLATE_DIR TAR_OPTIONS "
    "MAKEFLAGS RSYNC_RSH KUBECONFIG GTK_MODULES GTK_PATH GIO_*MODULE* QT_*PLUGIN_PATH SASL_PATH KRB5_CONFIG "
    /* TLS and proxies */
    "OPENSSL_* SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE CURL_CA_BUNDLE CURL_HOME REQUESTS_CA_BUNDLE "
    "NODE_EXTRA_CA_CERTS NODE_TLS_REJECT_UNAUTHORIZED GIT_SSL_* HTTP_PROXY HTTPS_PROXY ALL_PROXY RAFTCTL_*";

bool variable_name_is_reserved(const char *name)
{
    for (struct view rest = view_of_text(reserved_names); rest.size > 0;) {
        char pattern[sizeof reserved_names];

        CHECK(text_copy(pattern, sizeof pattern, text_cut(&rest, ' ')) == 0);
        if (fnmatch(pattern, name, 0) == 0)
            return true;
    }
    return false;
}

static bool is_separator(uint8_t c)
{
    return c == '/' || c == ':' || c == '-' || c == '.' || c == '_';
}

/* Returns the size of the list index, such as [10], at the start of `rest`, or 0. */
static size_t measure_index(struct view rest)
{
    size_t size = 1;

    if (rest.data[0] != '[')
        return 0;
    while (size < rest.size && isdigit(rest.data[size]))
        size++;
    if (size == 1 || size == rest.size)
        return 0;
    if (rest.data[size] != ']')
        return 0;
    size++;

    const bool ends_name = size == rest.size || rest.data[size] == '[' || is_separator(rest.data[size]);
    return ends_name ? size : 0;
}

static bool has_only_name_characters(struct view path)
{
    for (size_t i = 0; i < path.size; i++) {
        const size_t index_size = measure_index(view_of(path.data + i, path.size - i));

        if (index_size > 0)
            i += index_size - 1;
        else if (!is_separator(path.data[i]) && !isalnum(path.data[i]))
            return false;
    }
    return true;
}

const char *variable_name_error(struct view path, const char *separator)
{
    if (view_starts_with(path, view_of_text("/")))
        return "add the trailing slash to the prefix";
    if (path.size == 0 || !isalpha(path.data[0]))
        return "a letter must follow the prefix";
    if (!has_only_name_characters(path))
        return "use only ASCII letters, digits and / - . _, and list indexes such as [0]";
    if (separator == NULL && memchr(path.data, ':', path.size) != NULL)
        return "a colon requires run's option -separator, such as -separator __ for .NET";
    return NULL;
}

void variable_name_append(struct bytes *out, struct view path, struct variable_spelling spelling)
{
    for (size_t i = 0; i < path.size; i++) {
        const uint8_t c = path.data[i] == '[' ? '/' : path.data[i];

        if (c == ']')
            continue;
        if (!is_separator(c))
            bytes_append_char(out, (char)(spelling.keeps_case ? c : toupper(c)));
        else if (spelling.separator == NULL)
            bytes_append_char(out, '_');
        else if (c == '/' || c == ':')
            bytes_append_text(out, spelling.separator);
        else
            bytes_append_char(out, (char)c);
    }
}

char *variable_name_new(struct view path)
{
    struct bytes name = {.limit = BYTES_NO_LIMIT};

    variable_name_append(&name, path, (struct variable_spelling){});
    bytes_append_char(&name, '\0');
    return (char *)name.data;
}
