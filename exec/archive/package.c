/* package.c - see package.h. The layout of a package is in deb(5). */
#include "exec/archive/package.h"

#include <ar.h>
#include <elf.h>
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "exec/archive/decompress.h"
#include "exec/archive/tar.h"
#include "exec/os/fs.h"

struct rest {
	const char *p;
	size_t len;
};

static bool
begins(struct rest r, const char *magic)
{
	return r.len >= strlen(magic) && memcmp(r.p, magic, strlen(magic)) == 0;
}

static void
skip(struct rest *r, uint64_t len)
{
	len = min_u64(len, r->len);
	r->p += len;
	r->len -= len;
}

static int
read_rest(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct rest *r = ctx;

	(void)e;
	*ret_len = min_u64(cap, r->len);
	memcpy(p, r->p, *ret_len);
	skip(r, *ret_len);
	return 0;
}

static int
read_entry(struct tar *t, struct buf *ret, struct err *e)
{
	const void *p;
	size_t len;
	uint64_t offset;
	int r;

	while ((r = tar_piece(t, &p, &len, &offset, e)) > 0) {
		if (offset != ret->len)
			return err_set(e, -EINVAL,
				       "bin/swarm is a sparse file");
		buf_put(ret, p, len);
	}
	return r < 0 ? r : tar_drain(t, e);
}

static int
read_tar(struct rest from, struct buf *ret, struct err *e)
{
	const struct decompress_limits limits = { PACKAGE_BYTES_MAX, 1000,
						  PACKAGE_BYTES_MAX };
	struct decompress *u =
		decompress_new(read_rest, &from, "the archive", &limits);
	struct tar *t = tar_new(u, NULL);
	struct tar_entry entry;
	int r;

	while ((r = tar_next(t, &entry, e)) > 0)
		if (str_eq(entry.name, "bin/swarm") ||
		    str_ends(entry.name, "/bin/swarm"))
			break;
	if (r == 0)
		r = err_set(e, -EINVAL, "the archive has no bin/swarm");
	if (r > 0)
		r = read_entry(t, ret, e);
	tar_free(t);
	decompress_free(u);
	return r;
}

static int
read_deb(struct rest from, struct buf *ret, struct err *e)
{
	struct ar_hdr head;

	skip(&from, SARMAG);
	while (from.len >= sizeof(head)) {
		char digits[sizeof(head.ar_size) + 1] = { 0 };
		const bool is_data = begins(from, "data.tar");
		uint64_t size;

		memcpy(&head, from.p, sizeof(head));
		skip(&from, sizeof(head));
		memcpy(digits, head.ar_size, sizeof(head.ar_size));
		digits[strcspn(digits, " ")] = '\0';
		if (!str_to_u64(digits, &size) || size > from.len)
			break;
		if (is_data)
			return read_tar((struct rest){ from.p, size }, ret, e);
		skip(&from, size + size % 2);
	}
	return err_set(e, -EINVAL, "the package is incomplete or damaged");
}

static int
read_machine(struct package *p, struct err *e)
{
	Elf64_Ehdr head = { 0 };

	if (p->program.len >= sizeof(head))
		memcpy(&head, p->program.p, sizeof(head));
	if (memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 ||
	    (head.e_machine != EM_X86_64 && head.e_machine != EM_AARCH64))
		return err_set(
			e, -EINVAL,
			"the program is neither for amd64 nor for arm64");
	/* The section headers are the end of the file. */
	if (head.e_shoff > p->program.len ||
	    (size_t)head.e_shnum * head.e_shentsize >
		    p->program.len - head.e_shoff)
		return err_set(e, -EINVAL, "the program is incomplete");
	p->arch = head.e_machine == EM_X86_64 ? "amd64" : "arm64";
	p->machine = head.e_machine == EM_X86_64 ? "x86_64" : "aarch64";
	return 0;
}

int
package_parse(struct package *p, struct err *e)
{
	const struct rest all = { buf_cstr(&p->file), p->file.len };
	int r = 0;

	if (begins(all, ELFMAG)) {
		p->kind = PACKAGE_PROGRAM;
		buf_put(&p->program, all.p, all.len);
	} else if (begins(all, ARMAG)) {
		p->kind = PACKAGE_DEB;
		r = read_deb(all, &p->program, e);
	} else if (decompress_is_packed(all.p, all.len)) {
		p->kind = PACKAGE_TAR;
		r = read_tar(all, &p->program, e);
	} else {
		r = err_set(
			e, -EINVAL,
			"expected the program swarm, its .deb or its .tar.gz");
	}
	return r < 0 ? r : read_machine(p, e);
}

int
package_read(const char *path, struct package *ret, struct err *e)
{
	int r = fs_read(path, PACKAGE_BYTES_MAX, &ret->file, e);

	if (r < 0)
		return r;
	r = package_parse(ret, e);
	return r < 0 ? err_wrap(e, r, "%s", path) : 0;
}

void
package_fini(struct package *p)
{
	buf_fini(&p->file);
	buf_fini(&p->program);
}
