/* log_limits.c - see log_limits.h. */
#include "core/model/log_limits.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/log_driver.h"

static int
read_max_file(const char *value, struct log_limits *ret, struct err *e)
{
	uint64_t v;

	if (!str_to_u64(value, &v) || v > LOG_FILES_MAX)
		return err_set(e, -EINVAL,
			       "log option max-file=%s is not a number from 1 "
			       "to %d",
			       value, LOG_FILES_MAX);
	if (v < 1)
		return err_set(e, -EINVAL, "max-file cannot be less than 1");
	ret->max_file = (uint32_t)v;
	return 0;
}

static int
read_max_size(const char *value, struct log_limits *ret, struct err *e)
{
	int64_t v;

	if (str_eq(value, "-1")) { /* Docker's value for no rotation */
		ret->max_size_bytes = 0;
		return 0;
	}
	if (!size_parse(value, &v) || v <= 0)
		return err_set(e, -EINVAL,
			       "log option max-size=%s is not a positive size "
			       "such as 10m",
			       value);
	ret->max_size_bytes = (uint64_t)v;
	return 0;
}

static int
read_compress(const char *value, struct log_limits *ret, struct err *e)
{
	bool yes = str_eq(value, "true") || str_eq(value, "1");

	if (!yes && !str_eq(value, "false") && !str_eq(value, "0"))
		return err_set(e, -EINVAL,
			       "log option compress=%s is neither true nor "
			       "false",
			       value);
	ret->compress = yes;
	return 0;
}

static int
read_option(const struct kv *o, struct log_limits *ret, struct err *e)
{
	/* Docker's other options. They are accepted but have no effect: they
	 * add fields to the lines that this program does not read. */
	static const char *const accepted[] = {
		"labels", "labels-regex",   "env", "env-regex", "tag",
		"mode",	  "max-buffer-size"
	};

	if (str_eq(o->key, "max-file"))
		return read_max_file(str_or(o->value, ""), ret, e);
	if (str_eq(o->key, "max-size"))
		return read_max_size(str_or(o->value, ""), ret, e);
	if (str_eq(o->key, "compress"))
		return read_compress(str_or(o->value, ""), ret, e);
	for (size_t i = 0; i < ARRAY_LEN(accepted); i++)
		if (str_eq(o->key, accepted[i]))
			return 0;
	return err_set(e, -EINVAL,
		       "unknown log opt '%s' for json-file log driver", o->key);
}

int
log_limits_read(const struct kvs *options, struct log_limits *ret,
		struct err *e)
{
	struct log_limits limits = { .max_file = 1 };

	if (kvs_get(options, "max-size") == NULL) {
		/* The defaults are valid. */
		(void)read_max_size(LOG_MAX_SIZE_DEFAULT, &limits, e);
		(void)read_max_file(LOG_MAX_FILE_DEFAULT, &limits, e);
	}
	for (uint32_t i = 0; i < options->count; i++) {
		int r = read_option(&options->v[i], &limits, e);

		if (r < 0)
			return r;
	}
	if (limits.compress &&
	    (limits.max_file < 2 || limits.max_size_bytes == 0))
		return err_set(e, -EINVAL,
			       "compress cannot be true when max-file is less "
			       "than 2 or max-size is not set");
	*ret = limits;
	return 0;
}

int
log_limits_check(const struct driver *d, struct err *e)
{
	struct log_limits ignored;
	int r = log_driver_check(d, e);

	if (r < 0 || d == NULL || log_driver_kind(d) == LOG_NONE)
		return r;
	if (log_driver_kind(d) != LOG_JSON_FILE)
		return log_driver_check_new(d, e);
	return log_limits_read(&d->options, &ignored, e);
}

/* ---- the cluster's limits ------------------------------------------------ */

static const struct kv limits[] = {
	{ "max-size", LOG_MAX_SIZE_DEFAULT },
	{ "max-file", LOG_MAX_FILE_DEFAULT },
	{ "compress", NULL },
};

static bool
has_limits(const struct driver *d)
{
	for (size_t i = 0; i < ARRAY_LEN(limits); i++)
		if (log_option(d, limits[i].key) != NULL)
			return true;
	return false;
}

/* The cluster's options replace the defaults one by one. */
struct driver *
log_limits_inherit(const struct driver *own, const struct driver *cluster,
		   struct arena *a)
{
	static const struct driver json_file = { .name = "json-file" };
	bool inherits = log_driver_kind(own) == LOG_JSON_FILE &&
			!has_limits(own) && has_limits(cluster);
	struct driver *d;

	if (own == NULL && !inherits)
		return NULL;
	d = arena_alloc(a, sizeof(*d));
	model_copy(&driver_type, own != NULL ? own : &json_file, a, d);
	for (size_t i = 0; inherits && i < ARRAY_LEN(limits); i++)
		d->options = kvs_with(&d->options, a, limits[i].key,
				      str_or(log_option(cluster, limits[i].key),
					     limits[i].value));
	return d;
}

struct driver *
log_limits_of_task(const struct driver *service, const struct driver *cluster,
		   struct arena *a)
{
	struct driver rest;

	if (service != NULL || cluster == NULL)
		return log_limits_inherit(service, cluster, a);
	rest = *cluster;
	for (size_t i = 0; i < ARRAY_LEN(limits); i++)
		if (log_option(&rest, limits[i].key) != NULL)
			rest.options =
				kvs_with(&rest.options, a, limits[i].key, NULL);
	return log_limits_inherit(&rest, cluster, a);
}
