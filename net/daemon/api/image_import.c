/* image_import.c - requests to make an image of an archive with the files of a
 * root directory: "docker import". */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/protocol/image_change.h"
#include "core/model/naming.h"
#include "exec/os/clock.h"

static int
apply_changes(const char *lines, struct arena *a, struct oci_config *c,
	      struct err *e)
{
	int r = 0;

	while (r == 0 && *lines != '\0') {
		size_t len = strcspn(lines, "\n");

		if (len > 0)
			r = image_change(arena_strndup(a, lines, len), a, c, e);
		lines += len + (lines[len] == '\n');
	}
	return r;
}

static int
check_source(const struct request *r, struct err *e)
{
	const char *from = request_query(r, "fromSrc");
	const char *platform = request_query(r, "platform");

	if (!str_eq(from, "-"))
		return err_set(e, -EINVAL,
			       "importing from %.200s is not supported: "
			       "download it, and import the file",
			       from);
	if (!platform_is_here(platform))
		return err_set(e, -EINVAL,
			       "images for %.40s cannot be imported: this host "
			       "is linux/%s",
			       platform, oci_architecture());
	return 0;
}

int
import_order(const struct request *r, struct arena *a, struct load_options *ret,
	     struct err *e)
{
	const char *repo = request_query(r, "repo");
	const char *tag = request_query(r, "tag");
	struct oci_image image = { .architecture = oci_architecture(),
				   .os = "linux",
				   .created = clock_wall_ns() };
	owned(buf_fini) struct buf text = { 0 };
	struct image_ref ref;
	int code = check_source(r, e);

	ret->name = *tag == '\0' ? repo : arena_printf(a, "%s:%s", repo, tag);
	if (code == 0 && *repo != '\0')
		code = image_ref_parse(ret->name, a, &ref, e);
	if (code == 0)
		code = apply_changes(request_query(r, "changes"), a,
				     &image.config, e);
	if (code < 0)
		return code;
	model_json_write(&oci_image_type, &image, &text);
	ret->import = arena_strndup(a, text.p, text.len);
	return 0;
}
