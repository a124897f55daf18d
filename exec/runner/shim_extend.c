/*
 * shim_extend.c - extends a short lease that the daemon fails to renew; see
 * core/node/volumes/lease.h. The daemon has prepared the request, so the shim
 * needs no key. Only the standby can read the receipt that is sealed in it.
 */
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"

void
shim_extend_drop(struct shim *s)
{
	fs_closep(&s->halt.extension_fd);
	mem_free(s->halt.extension);
	s->halt.extension = NULL;
}

void
shim_extend_take(struct shim *s, const struct shim_request *q)
{
	struct shim_extension x;

	shim_extend_drop(s);
	if (s->halt.lease_ms == 0 || q->text_len != sizeof(x) + 1)
		return;
	memcpy(&x, q->text, sizeof(x));
	if (x.len > sizeof(x.request) || x.to_len > sizeof(x.to) ||
	    x.until_ms <= s->halt.lease_ms)
		return;
	s->halt.extension = mem_dup(&x, sizeof(x));
	s->halt.extend_ms = s->halt.lease_ms -
			    min_u64(s->halt.lease_ms, LEASE_EXTEND_AHEAD_MS);
}

void
shim_extend_read(struct shim *s)
{
	const struct shim_extension *x = s->halt.extension;
	uint8_t got[LEASE_RECEIPT_BYTES + 1], differs = 0;

	if (x == NULL || recv(s->halt.extension_fd, got, sizeof(got),
			      MSG_DONTWAIT) != LEASE_RECEIPT_BYTES)
		return;
	for (size_t i = 0; i < LEASE_RECEIPT_BYTES; i++)
		differs |= got[i] ^ x->receipt[i];
	if (differs != 0)
		return;
	s->halt.lease_ms = x->until_ms;
	fence_set(&s->halt.fence, x->until_ms);
	shim_extend_drop(s);
}

void
shim_extend_tick(struct shim *s, uint64_t now)
{
	const struct shim_extension *x = s->halt.extension;

	if (x == NULL || now < s->halt.extend_ms)
		return;
	if (now >= x->until_ms) {
		shim_extend_drop(s);
		return;
	}
	s->halt.extend_ms = now + LEASE_EXTEND_AGAIN_MS;
	if (s->halt.extension_fd < 0)
		s->halt.extension_fd =
			socket(x->to.sin6_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	/* A failure is like a lost packet. */
	(void)sendto(s->halt.extension_fd, x->request, x->len,
		     MSG_DONTWAIT | MSG_NOSIGNAL,
		     (const struct sockaddr *)&x->to, x->to_len);
}
