/* secret.c - the flags of "swarm secret ..." and "swarm config ...". */
#include "net/cli/table/rows.h"
#include "net/cli/service/text.h"

#define LABEL(help)                                                            \
	{                                                                      \
		"label", 'l', FLAG_LIST, NULL, NULL, help, 0, label_check      \
	}
#define TEMPLATE                                                               \
	FLAG("template-driver", 0, FLAG_STRING,                                \
	     "Template driver (\"golang\": the data is a Go template)")

const struct flag secret_create_flags[] = {
	LATER("driver", 'd', FLAG_STRING),
	LABEL("Secret labels"),
	TEMPLATE,
};
const size_t secret_create_flags_count = ARRAY_LEN(secret_create_flags);

const struct flag config_create_flags[] = {
	LABEL("Config labels"),
	TEMPLATE,
};
const size_t config_create_flags_count = ARRAY_LEN(config_create_flags);

const struct flag content_update_flags[] = {
	FLAG("detach", 'd', FLAG_BOOL,
	     "Exit immediately instead of waiting for the services to "
	     "converge"),
	{ "label-add", 0, FLAG_LIST, NULL, NULL, "Add or update a label", 0,
	  label_check },
	FLAG("label-rm", 0, FLAG_LIST, "Remove a label by its key"),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output"),
	TEMPLATE,
};
const size_t content_update_flags_count = ARRAY_LEN(content_update_flags);
