/* image.c - the flags of "swarm image ...". */
#include <errno.h>
#include <string.h>

#include "net/cli/table/rows.h"

int
filter_check(const char *value, struct err *e)
{
	if (strchr(value, '=') != NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "bad format of filter (expected name=value)");
}

const struct flag image_history_flags[] = {
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	{ "human", 'H', FLAG_BOOL, NULL, "true",
	  "Print sizes and dates in human readable format", 0, NULL },
	DONT_TRUNC,
	LATER("platform", 0, FLAG_STRING),
	FLAG("quiet", 'q', FLAG_BOOL, "Only show image IDs"),
};
const size_t image_history_flags_count = ARRAY_LEN(image_history_flags);

const struct flag image_import_flags[] = {
	FLAG("change", 'c', FLAG_LIST,
	     "Apply Dockerfile instruction to the created image"),
	FLAG("message", 'm', FLAG_STRING,
	     "Set commit message for imported image"),
	LATER("platform", 0, FLAG_STRING),
};
const size_t image_import_flags_count = ARRAY_LEN(image_import_flags);

const struct flag image_load_flags[] = {
	FLAG("input", 'i', FLAG_STRING,
	     "Read from tar archive file or directory, instead of STDIN"),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress the load output"),
	LATER("platform", 0, FLAG_STRING),
};
const size_t image_load_flags_count = ARRAY_LEN(image_load_flags);

const struct flag image_pull_flags[] = {
	LATER("all-tags", 'a', FLAG_BOOL),
	LATER("disable-content-trust", 0, FLAG_BOOL),
	LATER("platform", 0, FLAG_STRING),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress verbose output"),
};
const size_t image_pull_flags_count = ARRAY_LEN(image_pull_flags);

const struct flag image_push_flags[] = {
	FLAG("all-tags", 'a', FLAG_BOOL,
	     "Push all tags of an image to the repository"),
	LATER("disable-content-trust", 0, FLAG_BOOL),
	LATER("platform", 0, FLAG_STRING),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress verbose output"),
};
const size_t image_push_flags_count = ARRAY_LEN(image_push_flags);

const struct flag image_save_flags[] = {
	FLAG("output", 'o', FLAG_STRING, "Write to a file, instead of STDOUT"),
	LATER("platform", 0, FLAG_STRING),
};
const size_t image_save_flags_count = ARRAY_LEN(image_save_flags);

const struct flag image_list_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Show all images (default hides intermediate images)"),
	FLAG("digests", 0, FLAG_BOOL, "Show digests"),
	FILTER,
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	DONT_TRUNC,
	FLAG("quiet", 'q', FLAG_BOOL, "Only show image IDs"),
	LATER("tree", 0, FLAG_BOOL),
};
const size_t image_list_flags_count = ARRAY_LEN(image_list_flags);

const struct flag image_inspect_flags[] = {
	FLAG("format", 'f', FLAG_STRING, INSPECT_FORMAT),
	LATER("platform", 0, FLAG_STRING),
};
const size_t image_inspect_flags_count = ARRAY_LEN(image_inspect_flags);

const struct flag image_rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Force removal of the image"),
	FLAG("no-prune", 0, FLAG_BOOL, "Do not delete untagged parents"),
	LATER("platform", 0, FLAG_LIST),
};
const size_t image_rm_flags_count = ARRAY_LEN(image_rm_flags);

const struct flag image_prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Remove all unused images, not just dangling ones"),
	{ "filter", 0, FLAG_LIST, "filter", NULL,
	  "Provide filter values (e.g. \"until=<timestamp>\")", 0,
	  filter_check },
	FLAG("force", 'f', FLAG_BOOL, "Do not prompt for confirmation"),
};
const size_t image_prune_flags_count = ARRAY_LEN(image_prune_flags);
