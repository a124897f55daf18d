/*
 * registry.h - pulls images by the OCI distribution protocol, and asks for
 * their digests. The process that does it has two steps: registry_open() reads
 * files of this host, and registry_pull() or registry_ask() only use the
 * network, so that it can be confined between them.
 */
#ifndef NET_REGISTRY_REGISTRY_H
#define NET_REGISTRY_REGISTRY_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/protocol/registry.h"
#include "core/codec/strings.h"

struct registry;

/* Checks what a user listed. Fails with -EINVAL and the name of the flag. */
int registry_hosts_check(const struct registry_hosts *h, struct err *e);
/* Returns these hosts, which are borrowed, and the proxies of the environment.
 */
struct registry_ways registry_ways_of(const struct registry_hosts *hosts,
				      struct arena *a);

/*
 * The pull is cancelled when stop_fd is
 * hung up. Fails with -EINVAL if the order is not valid. The result lives as
 * long as the process.
 */
int registry_open(const struct pull_order *order, int stop_fd,
		  struct registry **ret, struct err *e);

#define REGISTRY_PIPES 3 /* layers that are pulled concurrently */

/*
 * Writes the image to archive_fds: to the first a tar of an OCI layout, whose
 * index.json refers to what the registry has under the image's name, and to all
 * of them, at the same time, tars of its layers. Layers whose diff ID is in
 * have (the hex part) are left out. Sends struct image_report to report_fd.
 *
 * Every blob is verified. Fails with one sentence that says why, and with
 * -ECANCELED or -EPIPE if the pull was cancelled. After a failure, the process
 * must exit, because threads may still run.
 */
int registry_pull(struct registry *r, const struct strings *have,
		  const int archive_fds[REGISTRY_PIPES], int report_fd,
		  struct err *e);

/* Appends the answer to GET /distribution/NAME/json: the digest that the
 * order's image has in the registry, and its platforms. Fails as
 * registry_pull(). */
int registry_ask(struct registry *r, struct buf *ret, struct err *e);
/* Appends the answer to POST /auth, if the order's credentials are good for its
 * server. Fails with -EACCES if they are not. */
int registry_login(struct registry *r, struct buf *ret, struct err *e);
/* Returns whether the order was to log in, and names no image. */
bool registry_is_login(const struct registry *r);

#endif
