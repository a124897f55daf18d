/* gpus.c - see gpus.h. */
#include "core/model/host/gpus.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/generic.h"

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
#define CDI_NAME_MAX 255
#define VISIBLE "NVIDIA_VISIBLE_DEVICES="

/* Returns the length of the VENDOR/CLASS that s begins with, or 0. */
static size_t
kind_len(const char *s)
{
	size_t vendor = strspn(s, WORD), class;

	if (vendor == 0 || s[0] == '.' || s[vendor] != '/')
		return 0;
	class = strspn(s + vendor + 1, WORD);
	return class == 0 ? 0 : vendor + 1 + class;
}

static bool
is_id(const char *s)
{
	size_t len = strlen(s);

	return len > 0 && len <= CDI_NAME_MAX && strspn(s, WORD ":") == len;
}

bool
cdi_is_kind(const char *s)
{
	size_t len = kind_len(s);

	return len > 0 && len <= CDI_NAME_MAX && s[len] == '\0';
}

bool
cdi_is_name(const char *s)
{
	size_t len = kind_len(s);

	return len > 0 && len <= CDI_NAME_MAX && s[len] == '=' &&
	       is_id(s + len + 1);
}

/* ---- requests ------------------------------------------------------------ */

int
gpus_check_request(const struct device_request *q, struct err *e)
{
	const char *driver = str_or(q->driver, "");

	if (*driver != '\0' && !is_id(driver) && !cdi_is_kind(driver))
		return err_set(e, -EINVAL,
			       "invalid GPU driver \"%.60s\": want a vendor "
			       "such as nvidia or amd, or cdi",
			       driver);
	if (q->count < GPUS_ALL || q->count > HOST_DEVICES_MAX ||
	    q->ids.count > HOST_DEVICES_MAX)
		return err_set(
			e, -EINVAL,
			"invalid number of GPUs: want all, or at most %d",
			HOST_DEVICES_MAX);
	if (q->count != 0 && q->ids.count > 0)
		return err_set(e, -EINVAL,
			       "a request for GPUs has a count or IDs, not "
			       "both");
	for (uint32_t i = 0; i < q->ids.count; i++) {
		const char *id = str_or(q->ids.v[i], "");

		if (!cdi_is_name(id) && (!is_id(id) || str_eq(driver, "cdi")))
			return err_set(
				e, -EINVAL,
				"invalid GPU \"%.100s\": want a CDI name "
				"such as nvidia.com/gpu=0%s",
				id,
				str_eq(driver, "cdi") ? ""
						      : ", an index or a UUID");
	}
	return 0;
}

/* Returns the words between commas, without quotes. */
static struct strings
split(const char *s, struct arena *a)
{
	struct strings words = { 0 };

	while (*(s += strspn(s, ",\" ")) != '\0') {
		size_t len = strcspn(s, ",\" ");

		*array_push(&words, a) = arena_strndup(a, s, len);
		s += len;
	}
	return words;
}

static bool
read_count(const char *s, int64_t *ret)
{
	if (!str_eq(s, "all"))
		return str_to_i64(s, ret);
	*ret = GPUS_ALL;
	return true;
}

/* A word without a key continues the list before it. Capabilities select the
 * libraries for NVIDIA's hook; a CDI file has all of them. */
static bool
read_word(const char *word, const char **key, struct arena *a,
	  struct device_request *q)
{
	size_t len = strcspn(word, "=");

	if (word[len] == '=' && !cdi_is_name(word)) {
		*key = arena_strndup(a, word, len);
		word += len + 1;
	}
	if (str_eq(*key, "driver"))
		q->driver = word;
	else if (str_eq(*key, "device"))
		*array_push(&q->ids, a) = word;
	else if (str_eq(*key, "count"))
		return read_count(word, &q->count);
	else
		return str_eq(*key, "capabilities");
	return true;
}

int
gpus_read(const char *text, struct arena *a, struct device_request *ret,
	  struct err *e)
{
	struct strings words = split(text, a);
	struct device_request q = { 0 };
	const char *key = "count";
	bool counted = false;

	for (uint32_t i = 0; i < words.count; i++) {
		if (!read_word(words.v[i], &key, a, &q))
			return err_set(e, -EINVAL,
				       "invalid GPUs \"%.100s\": want all, a "
				       "number, or device=ID,ID",
				       text);
		counted |= str_eq(key, "count");
	}
	if (words.count > 0 && !counted && q.ids.count == 0)
		q.count = 1;
	if (gpus_check_request(&q, e) < 0)
		return -EINVAL;
	*ret = q;
	return 0;
}

int
gpus_of_runtime(const char *runtime, struct container_spec *c, struct arena *a,
		struct err *e)
{
	struct device_request q = { .driver = "nvidia" };
	const char *visible = "all";

	if (str_empty(runtime) || str_eq(runtime, "runc"))
		return 0;
	if (!str_eq(runtime, "nvidia"))
		return err_set(
			e, -EOPNOTSUPP,
			"a container cannot choose the runtime \"%.60s\": each "
			"host has one, set with \"swarm daemon --runtime\"",
			runtime);
	for (uint32_t i = 0; i < c->env.count; i++)
		if (str_starts(str_or(c->env.v[i], ""), VISIBLE))
			visible = c->env.v[i] + strlen(VISIBLE);
	if (host_config_of(c)->requests.count > 0 || *visible == '\0' ||
	    str_eq(visible, "none") || str_eq(visible, "void"))
		return 0;
	if (str_eq(visible, "all"))
		q.count = GPUS_ALL;
	else
		q.ids = split(visible, a);
	*array_add(&host_config_edit(c, a)->requests, a) = q;
	return 0;
}

/* ---- on a node ----------------------------------------------------------- */

/* "nvidia" is the driver of "nvidia.com/gpu". */
static bool
is_driver_of(const char *driver, const char *kind)
{
	if (str_eq(driver, kind))
		return true;
	return cdi_is_kind(kind) && str_ends(kind, "/gpu") &&
	       (str_empty(driver) || str_eq(driver, "cdi") ||
		(str_starts(kind, driver) && kind[strlen(driver)] == '.'));
}

const char *
gpus_kind(const struct device_request *q, const struct node_description *d)
{
	for (uint32_t i = 0; i < d->resources.generic.count; i++) {
		const struct generic_resource *r = &d->resources.generic.v[i];

		if (r->named != NULL && cdi_is_kind(generic_kind(r)) &&
		    is_driver_of(q->driver, generic_kind(r)))
			return generic_kind(r);
	}
	return NULL;
}

/* If there is no match, the result names a device that the node does not
 * have. */
static const char *
name_of(const struct device_request *q, const char *id,
	const struct node_description *d, struct arena *a)
{
	if (cdi_is_name(id))
		return id;
	for (uint32_t i = 0; i < d->cdi_names.count; i++) {
		const char *name = str_or(d->cdi_names.v[i], "");
		size_t len = kind_len(name);

		if (name[len] == '=' && str_eq(name + len + 1, id) &&
		    is_driver_of(q->driver, arena_strndup(a, name, len)))
			return name;
	}
	return arena_printf(a, "GPU %s", id);
}

void
gpus_named(const struct device_request *q, const struct node_description *d,
	   struct arena *a, struct strings *to)
{
	for (uint32_t i = 0; i < q->ids.count; i++)
		strings_add(to, a, name_of(q, str_or(q->ids.v[i], ""), d, a));
}

/* kind NULL: all kinds of CDI. */
static void
add_resources(struct generic_list list, const char *kind, struct arena *a,
	      struct strings *to)
{
	for (uint32_t i = 0; i < list.count; i++) {
		const struct named_resource *r = list.v[i].named;

		if (r != NULL && cdi_is_kind(str_or(r->kind, "")) &&
		    (kind == NULL || str_eq(r->kind, kind)))
			strings_add(to, a,
				    arena_printf(a, "%s=%s", r->kind,
						 str_or(r->value, "")));
	}
}

void
gpus_resolve(struct task *t, const struct node_description *d, struct arena *a)
{
	const struct host_config *h = host_config_of(t->spec.container);
	struct generic_list own = { d->resources.generic.v,
				    d->resources.generic.count };
	struct strings names = { 0 };

	add_resources((struct generic_list){ t->generic.v, t->generic.count },
		      NULL, a, &names);
	for (uint32_t i = 0; i < h->requests.count; i++) {
		const struct device_request *q = &h->requests.v[i];

		gpus_named(q, d, a, &names);
		if (q->count == GPUS_ALL && gpus_kind(q, d) != NULL)
			add_resources(own, gpus_kind(q, d), a, &names);
	}
	for (uint32_t i = 0; i < names.count; i++) {
		struct host_config *to = host_config_edit(t->spec.container, a);

		array_add(&to->devices, a)->source = names.v[i];
	}
}
