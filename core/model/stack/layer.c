/* layer.c - see layer.h. */
#include "core/model/stack/layer.h"

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"

#define MANY_BYTES 65536
#define MANY_FILES 20
#define NAMED_MAX 3 /* directories in a text */

struct layer_sum
layer_total(const struct layer_dirs *all)
{
	struct layer_sum sum = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		sum.bytes += all->v[i].bytes;
		sum.files += all->v[i].files;
	}
	return sum;
}

const char *
layer_text(const struct layer_sum *sum, struct arena *a)
{
	const char *dirs = "";
	char size[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < sum->largest.count && i <= NAMED_MAX; i++)
		dirs = arena_printf(
			a, "%s%s%.*s", dirs, i > 0 ? ", " : "", LAYER_PATH_MAX,
			i < NAMED_MAX ? shell_word_show(a, sum->largest.v[i])
				      : "...");
	size_human(sum->bytes, size);
	return arena_printf(a, "%s in %llu file%s (%s)", size,
			    (unsigned long long)sum->files,
			    sum->files == 1 ? "" : "s", dirs);
}

static bool
is_far(uint64_t x, uint64_t y)
{
	return max_u64(x, y) - min_u64(x, y) > max_u64(x, y) / 4;
}

static bool
has_path(const struct layer_dirs *all, const char *path)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].path, path))
			return true;
	return false;
}

bool
layer_differs(const struct layer_dirs *was, const struct layer_dirs *is)
{
	const struct layer_sum x = layer_total(was), y = layer_total(is);

	for (uint32_t i = 0; i < is->count; i++)
		if (!has_path(was, is->v[i].path))
			return true;
	return was->count != is->count || is_far(x.bytes, y.bytes) ||
	       is_far(x.files, y.files);
}

bool
layer_has_similar(const struct layer_dirs *all, const struct layer_dir *dir)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].path, dir->path) &&
		    !is_far(all->v[i].bytes, dir->bytes) &&
		    !is_far(all->v[i].files, dir->files))
			return true;
	return false;
}

bool
layer_is_large(const struct layer_sum *sum)
{
	return sum->bytes >= MANY_BYTES || sum->files >= MANY_FILES;
}
