/* send.c - wraps a release in an image, in the format of "docker save". The
 * image names no architecture, so that any node passes it on. */
#include <string.h>

#include "core/base/ustar.h"
#include "exec/archive/digest.h"
#include "net/cli/image/saved.h"
#include "net/cli/rollout/rollout.h"

static void
put_zeros(struct buf *tar, size_t len)
{
	memset(buf_room(tar, len), 0, len);
	tar->len += len;
}

static void
put_member(struct buf *tar, const char *name, const char *p, size_t len)
{
	char head[USTAR_BLOCK];

	ustar_head(head, name, len);
	buf_put(tar, head, sizeof(head));
	buf_put(tar, p, len);
	put_zeros(tar, ustar_padding(len));
}

static ssize_t
read_some(void *ctx, void *p, size_t cap, struct err *e)
{
	struct bytes *rest = ctx;
	const size_t len = min_u64(cap, rest->len);

	(void)e;
	memcpy(p, rest->p, len);
	*rest = (struct bytes){ rest->p + len, rest->len - len };
	return (ssize_t)len;
}

int
rollout_send(struct cli *cli, const struct buf *file, const char *digest,
	     struct err *e)
{
	owned(buf_fini) struct buf layer = { 0 }, tar = { 0 };
	const char *manifest =
		arena_printf(&cli->arena,
			     "[{\"Config\":\"config.json\",\"Layers\":[\"layer."
			     "tar\"],\"RepoTags\":[\"" ROLLOUT_IMAGE "%s\"]}]",
			     digest);
	char diff_id[DIGEST_HEX_LEN + 1];
	const char *config;

	put_member(&layer, ROLLOUT_MEMBER, file->p, file->len);
	put_zeros(&layer, (size_t)2 * USTAR_BLOCK);
	digest_of(layer.p, layer.len, diff_id);
	config = arena_printf(&cli->arena,
			      "{\"os\":\"linux\",\"rootfs\":{\"type\":"
			      "\"layers\",\"diff_ids\":[\"sha256:%s\"]}}",
			      diff_id);
	put_member(&tar, "manifest.json", manifest, strlen(manifest));
	put_member(&tar, "config.json", config, strlen(config));
	put_member(&tar, "layer.tar", layer.p, layer.len);
	put_zeros(&tar, (size_t)2 * USTAR_BLOCK);
	return image_load_stream(cli, NULL, read_some,
				 &(struct bytes){ (uint8_t *)tar.p, tar.len },
				 e);
}
