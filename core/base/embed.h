/* embed.h - embeds a text file from the source tree in the program as a string.
 * The Makefile must name the file as a prerequisite of the object. */
#ifndef CORE_BASE_EMBED_H
#define CORE_BASE_EMBED_H

#define EMBED_TEXT(name, file)                                                 \
	__asm__(".pushsection .rodata." #name ",\"a\"\n" #name ":\n"           \
		".incbin \"" file "\"\n.byte 0\n.popsection\n");               \
	extern const char name[];

#endif
