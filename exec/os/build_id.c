/* build_id.c - see build_id.h. */
#include "exec/os/build_id.h"

#include <endian.h>
#include <link.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define BUILD_ID_BYTES 4 /* shown of the linker's hash of the program */

/* Called for the program itself first. Its notes are trusted. */
static int
read_build_id(struct dl_phdr_info *info, size_t size, void *ret)
{
	(void)size;
	for (size_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *h = &info->dlpi_phdr[i];
		const char *p = (const char *)info->dlpi_phdr +
				(info->dlpi_addr + h->p_vaddr -
				 (uintptr_t)info->dlpi_phdr);

		for (size_t at = 0; h->p_type == PT_NOTE &&
				    at + sizeof(ElfW(Nhdr)) < h->p_memsz;) {
			ElfW(Nhdr) note;

			memcpy(&note, p + at, sizeof(note));
			at += sizeof(note) + ((note.n_namesz + 3) & ~3u);
			if (note.n_type == NT_GNU_BUILD_ID)
				memcpy(ret, p + at, BUILD_ID_BYTES);
			at += (note.n_descsz + 3) & ~3u;
		}
	}
	return 1;
}

const char *
build_id(char text[BUILD_ID_MAX])
{
	uint32_t id = 0;

	(void)dl_iterate_phdr(read_build_id, &id); /* returns what that does */
	snprintf(text, BUILD_ID_MAX, "%08x", be32toh(id));
	return id != 0 ? text : NULL;
}
