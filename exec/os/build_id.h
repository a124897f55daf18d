/* build_id.h - distinguishes builds of this program. */
#ifndef EXEC_OS_BUILD_ID_H
#define EXEC_OS_BUILD_ID_H

#define BUILD_ID_MAX 9

/* Writes the start of the linker's hash of this program, and returns the text.
 * Returns NULL if the program has no such hash. */
const char *build_id(char text[BUILD_ID_MAX]);

#endif
