/* Standard output, of which no byte may be lost in silence. */
#include "ctl/output.h"

#include <err.h>
#include <stdio.h>

#include "ctl/exit_status.h"

void output_write(const struct bytes *data)
{
    if (data->size > 0)
        fwrite(data->data, 1, data->size, stdout);
    output_flush();
}

void output_flush(void)
{
    if (fflush(stdout) != 0 || ferror(stdout))
        err(EXIT_LOCAL_ERROR, "standard output");
}
