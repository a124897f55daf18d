/* volume.c - the flags of "swarm volume ...". */
#include "net/cli/table/rows.h"
#include "net/cli/service/text.h"

const struct flag volume_create_flags[] = {
	LATER("availability", 0, FLAG_STRING),
	{ "driver", 'd', FLAG_STRING, NULL, "local",
	  "Specify volume driver name", 0, NULL },
	LATER("group", 0, FLAG_STRING),
	{ "label", 0, FLAG_LIST, NULL, NULL, "Set metadata for a volume", 0,
	  label_check },
	LATER("limit-bytes", 0, FLAG_STRING),
	MAP("opt", 'o', "Set driver specific options"),
	LATER("required-bytes", 0, FLAG_STRING),
	LATER("scope", 0, FLAG_STRING),
	LATER("secret", 0, FLAG_LIST),
	LATER("sharing", 0, FLAG_STRING),
	LATER("topology-preferred", 0, FLAG_LIST),
	LATER("topology-required", 0, FLAG_LIST),
	LATER("type", 0, FLAG_STRING),
};
const size_t volume_create_flags_count = ARRAY_LEN(volume_create_flags);

const struct flag volume_list_flags[] = {
	LATER("cluster", 0, FLAG_BOOL),
	{ "filter", 'f', FLAG_LIST, "filter", NULL,
	  "Provide filter values (e.g. \"dangling=true\")", 0, filter_check },
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("quiet", 'q', FLAG_BOOL, "Only display volume names"),
};
const size_t volume_list_flags_count = ARRAY_LEN(volume_list_flags);

const struct flag volume_prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Remove all unused volumes, not just anonymous ones"),
	{ "filter", 0, FLAG_LIST, "filter", NULL,
	  "Provide filter values (e.g. \"label=<label>\")", 0, filter_check },
	FLAG("force", 'f', FLAG_BOOL, "Do not prompt for confirmation"),
};
const size_t volume_prune_flags_count = ARRAY_LEN(volume_prune_flags);

const struct flag volume_rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Do not error if the volume does not exist"),
};
const size_t volume_rm_flags_count = ARRAY_LEN(volume_rm_flags);
