#include "ctl/io/grid.h"

#include <locale.h>
#include <string.h>
#include <sys/param.h>
#include <wchar.h>

#include "base/check.h"
#include "base/text.h"

#define GAP           2u /* between columns */
#define CUT_MARK      ".."
#define CUT_WIDTH_MIN 8u

/* ---- the width of text ---- */

/* The text is UTF-8 whatever the user's locale is. Without that locale a character counts as wide,
 * so that no line is too long. */
static unsigned width_of_character(struct view character)
{
    static locale_t utf8;
    mbstate_t state = {};
    wchar_t wide = 0;
    int width = -1;

    if (character.size == 1)
        return 1;
    if (utf8 == NULL)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    if (utf8 != NULL) {
        const locale_t before = uselocale(utf8);

        if (mbrtowc(&wide, (const char *)character.data, character.size, &state) == character.size)
            width = wcwidth(wide);
        uselocale(before);
    }
    return width >= 0 ? (unsigned)width : 2;
}

struct fitted {
    struct view text;
    unsigned width;
};

/* The longest beginning that is not wider than `max`. */
static struct fitted fit(struct view text, unsigned max)
{
    struct fitted f = {.text = view_of(text.data, 0)};

    while (f.text.size < text.size) {
        const struct view rest = view_of(text.data + f.text.size, text.size - f.text.size);
        const size_t length = text_utf8_length(rest);
        const struct view character = view_of(rest.data, length > 0 ? length : 1);
        const unsigned width = width_of_character(character);

        if (width > max - f.width)
            break;
        f.text.size += character.size;
        f.width += width;
    }
    return f;
}

void grid_append_line(struct bytes *out, struct view text, unsigned width)
{
    struct view line = fit(text, width).text;

    while (line.size > 0 && line.data[line.size - 1] == ' ')
        line.size--;
    bytes_append(out, line.data, line.size);
    bytes_append_char(out, '\n');
}

/* ---- columns ---- */

static void measure(const struct grid *grid, unsigned widths[GRID_COLUMNS_MAX])
{
    struct view cells = bytes_view(&grid->cells);

    for (unsigned i = 0; i < grid->column_count; i++)
        widths[i] = grid->columns[i].min_width;
    for (unsigned i = 0; cells.size > 0; i = (i + 1) % grid->column_count) {
        const unsigned width = fit(text_cut(&cells, '\t'), GRID_ANY_WIDTH).width;

        widths[i] = MAX(widths[i], width);
    }
}

/* The widest column of text gives way, again and again. */
static void narrow(const struct grid *grid, unsigned widths[GRID_COLUMNS_MAX], unsigned max)
{
    unsigned total = GAP * (grid->column_count - 1);

    for (unsigned i = 0; i < grid->column_count; i++)
        total += widths[i];
    for (; total > max; total--) {
        unsigned *widest = NULL;

        for (unsigned i = 0; i < grid->column_count; i++)
            if (grid->columns[i].alignment == ALIGN_TEXT && (widest == NULL || widths[i] > *widest))
                widest = &widths[i];
        if (widest == NULL || *widest <= CUT_WIDTH_MIN)
            return;
        (*widest)--;
    }
}

static void append_cell(struct bytes *line, struct view cell, enum alignment alignment, unsigned width)
{
    const bool is_cut = fit(cell, width).text.size < cell.size;
    const char *mark = is_cut ? CUT_MARK : "";
    const struct fitted f = fit(cell, width - (unsigned)strlen(mark));
    const int padding = (int)(width - f.width - strlen(mark));

    bytes_printf(line, "%*s", alignment == ALIGN_NUMBER ? padding : 0, "");
    bytes_append(line, f.text.data, f.text.size);
    bytes_printf(line, "%s%*s", mark, (alignment == ALIGN_TEXT ? padding : 0) + (int)GAP, "");
}

void grid_append(struct bytes *out, const struct grid *grid, unsigned width)
{
    struct view cells = bytes_view(&grid->cells);
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};
    unsigned widths[GRID_COLUMNS_MAX] = {};

    CHECK(grid->column_count > 0);
    measure(grid, widths);
    narrow(grid, widths, width);
    while (cells.size > 0) {
        bytes_reset(&line);
        for (unsigned i = 0; i < grid->column_count; i++)
            append_cell(&line, text_cut(&cells, '\t'), grid->columns[i].alignment, widths[i]);
        grid_append_line(out, bytes_view(&line), width);
    }
}
