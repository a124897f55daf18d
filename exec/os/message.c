/* message.c - see message.h. */
#include "exec/os/message.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"

/* A longer message is in a file in memory, and the packet has that file. */
#define PACKET_MAX 16384

int
message_send(int socket, const struct type *t, const void *record)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	own_fd int file = -1;

	model_pack(t, record, &packed);
	if (packed.len <= PACKET_MAX)
		return fd_send(socket, packed.p, packed.len, NULL, 0);
	errno = ENOMEM; /* of a short write */
	file = memfd_create("message", MFD_CLOEXEC);
	if (file < 0 ||
	    pwrite(file, packed.p, packed.len, 0) != (ssize_t)packed.len)
		return -errno;
	return fd_send(socket, "", 1, &file, 1);
}

int
message_receive(int socket, const struct type *t, struct arena *a, void *ret,
		struct err *e)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	own_fd int file = -1;
	size_t files;
	ssize_t len;

	/* A peer that ends with unread messages resets the connection, but its
	 * own ones can still be read. */
	do
		len = fd_receive(socket, buf_room(&packed, PACKET_MAX),
				 PACKET_MAX, &file, 1, &files);
	while (len == -EINTR || len == -ECONNRESET);
	if (len == 0)
		len = -EPIPE;
	if (len < 0)
		return err_set(e, (int)len, "cannot read a message: %s",
			       strerror((int)-len));
	if (files == 0)
		return model_unpack(t, packed.p, (size_t)len, a, ret, e);
	/* Only files in memory have seals. Another kind could block. */
	if (fcntl(file, F_GET_SEALS) < 0 ||
	    fs_read_fd(file, MESSAGE_BYTES_MAX, &packed, e) < 0)
		return err_set(e, -EMSGSIZE,
			       "a message is no file of at most %u bytes",
			       MESSAGE_BYTES_MAX);
	return model_unpack(t, packed.p, packed.len, a, ret, e);
}
