/* ssh_key.c - see ssh_key.h. A key's data is a row of strings, each after its
 * length (RFC 4251, 5; RFC 4253, 6.6). */
#include "core/model/team/ssh_key.h"

#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/sha256.h"
#include "core/base/str.h"

#define BLANKS " \t\r"
#define KEY_TEXT_MAX 4096 /* RSA with 16384 bits has 2772 */
#define PARTS_MAX 4
#define BLOCK_BEGIN "---- BEGIN SSH2 PUBLIC KEY ----"
#define BLOCK_END "---- END SSH2 PUBLIC KEY ----"

static const struct key_type {
	const char *name;
	unsigned parts; /* with the name */
	unsigned main;	/* the part that has the public key */
	size_t bytes_min;
} types[] = {
	{ "ssh-ed25519", 2, 1, 32 },
	{ "sk-ssh-ed25519@openssh.com", 3, 1, 32 },
	{ "ecdsa-sha2-nistp256", 3, 2, 65 },
	{ "ecdsa-sha2-nistp384", 3, 2, 97 },
	{ "ecdsa-sha2-nistp521", 3, 2, 133 },
	{ "sk-ecdsa-sha2-nistp256@openssh.com", 4, 2, 65 },
	{ "ssh-rsa", 3, 2, 256 },
};

/* Other files that people give in the place of the public key. */
static const struct {
	const char *sign, *why;
} mistakes[] = {
	{ "PRIVATE KEY",
	  "it is a private key: use the file that ends in .pub" },
	{ "PuTTY-User-Key-File",
	  "it is a private key: export the public key with \"puttygen -L\"" },
	{ "BEGIN PUBLIC KEY",
	  "it is in PEM format: convert it with \"ssh-keygen -i -m PKCS8\"" },
	{ "-cert-v01@openssh.com ",
	  "it is a certificate: use the public key itself" },
};

static const char *
next_word(const char **line, struct arena *a)
{
	const char *word = *line + strspn(*line, BLANKS);
	const size_t len = strcspn(word, BLANKS);

	*line = word + len;
	return arena_strndup(a, word, len);
}

/* Returns the number of parts, or 0 if the data is not a whole row. */
static unsigned
split_parts(const struct buf *data, struct bytes ret[PARTS_MAX])
{
	const uint8_t *p = (const uint8_t *)data->p;
	unsigned count = 0;

	for (size_t left = data->len; left > 0; count++) {
		size_t len = 0;

		if (left < 4 || count == PARTS_MAX)
			return 0;
		for (int i = 0; i < 4; i++)
			len = len << 8 | p[i];
		if (len > left - 4)
			return 0;
		ret[count] = (struct bytes){ p + 4, len };
		p += 4 + len;
		left -= 4 + len;
	}
	return count;
}

static struct user_key
key_of(const char *type, const struct buf *data, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 }, print = { 0 };
	uint8_t digest[SHA256_LEN];
	struct sha256 sum;

	sha256_init(&sum);
	sha256_put(&sum, data->p, data->len);
	sha256_get(&sum, digest);
	base64_put(&print, digest, sizeof(digest));
	print.len--; /* ssh-keygen leaves out the padding */
	base64_put(&text, data->p, data->len);
	return (struct user_key){
		arena_printf(a, "%s %s", type, buf_cstr(&text)),
		arena_printf(a, "SHA256:%s", buf_cstr(&print))
	};
}

static int
read_key(const char *line, struct arena *a, struct user_key *ret, struct err *e)
{
	const char *name = next_word(&line, a), *text = next_word(&line, a);
	owned(buf_fini) struct buf data = { 0 };
	struct bytes parts[PARTS_MAX] = { 0 };
	const struct key_type *t = NULL;

	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (str_eq(name, types[i].name))
			t = &types[i];
	if (t == NULL)
		return err_set(e, -EINVAL,
			       "it does not begin with ssh-ed25519, "
			       "ecdsa-sha2-... or ssh-rsa: use a .pub file "
			       "from ssh-keygen, without options");
	if (strlen(text) > KEY_TEXT_MAX ||
	    !base64_read(text, strlen(text), &data) ||
	    split_parts(&data, parts) != t->parts ||
	    !bytes_equal(&parts[0], &(struct bytes){ (const uint8_t *)name,
						     strlen(name) }))
		return err_set(e, -EINVAL,
			       "the key is truncated or damaged: copy it "
			       "again, as one line");
	if (parts[t->main].len < t->bytes_min)
		return err_set(e, -EINVAL,
			       "the key is too short (RSA needs 2048 bits): "
			       "create one with \"ssh-keygen -t ed25519\"");
	*ret = key_of(t->name, &data, a);
	return 0;
}

static int
add_key(const char *line, struct arena *a, struct user_keys *all, struct err *e)
{
	struct user_key key = { 0 };

	if (*line == '\0' || *line == '#')
		return 0;
	if (read_key(line, a, &key, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].text, key.text))
			return 0;
	if (all->count == SSH_KEYS_MAX)
		return err_set(e, -EINVAL, "a user can have at most %d keys",
			       SSH_KEYS_MAX);
	*array_push(all, a) = key;
	return 0;
}

static const char *
next_line(const char **text, struct arena *a)
{
	const char *line = *text + strspn(*text, BLANKS);
	size_t len = strcspn(line, "\n");

	*text = line + len + (line[len] == '\n');
	while (len > 0 && strchr(BLANKS, line[len - 1]) != NULL)
		len--;
	return arena_strndup(a, line, len);
}

/* Reads the rest of a block of RFC 4716, which PuTTYgen saves, and returns it
 * as a line of OpenSSH. A header has a colon, and a backslash continues it. */
static const char *
block_as_line(const char **text, unsigned *number, struct arena *a)
{
	owned(buf_fini) struct buf digits = { 0 }, data = { 0 };
	struct bytes parts[PARTS_MAX] = { 0 };
	bool continues = false;

	while (**text != '\0') {
		const char *line = next_line(text, a);

		++*number;
		if (str_eq(line, BLOCK_END))
			break;
		if (continues || strchr(line, ':') != NULL)
			continues = str_ends(line, "\\");
		else
			buf_puts(&digits, line);
	}
	if (!base64_read(buf_cstr(&digits), digits.len, &data) ||
	    split_parts(&data, parts) == 0)
		return types[0].name; /* a key that is cut off */
	return arena_printf(a, "%.*s %s", (int)parts[0].len,
			    (const char *)parts[0].p, buf_cstr(&digits));
}

int
ssh_keys_read(const char *text, struct arena *a, struct user_keys *ret,
	      struct err *e)
{
	struct user_keys all = { 0 };

	if (strlen(text) > SSH_KEYS_BYTES_MAX)
		return err_set(e, -EINVAL, "it is longer than %d bytes",
			       SSH_KEYS_BYTES_MAX);
	for (size_t i = 0; i < ARRAY_LEN(mistakes); i++)
		if (strstr(text, mistakes[i].sign) != NULL)
			return err_set(e, -EINVAL, "%s", mistakes[i].why);
	for (unsigned number = 1; *text != '\0'; number++) {
		const char *line = next_line(&text, a);

		if (str_eq(line, BLOCK_BEGIN))
			line = block_as_line(&text, &number, a);
		if (add_key(line, a, &all, e) < 0)
			return err_wrap(e, -EINVAL, "line %u", number);
	}
	if (all.count == 0)
		return err_set(e, -EINVAL, "it has no key");
	*ret = all;
	return 0;
}
