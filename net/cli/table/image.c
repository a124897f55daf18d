/* image.c - the commands and flags for images and for logins to registries. */
#include "net/cli/table/rows.h"

#define NAME_ONLY                                                              \
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the image's full name")

static const struct flag history_flags[] = {
	LIST_FORMAT,
	PRESET("human", 'H', FLAG_BOOL, "true",
	       "Print ages and rounded sizes; =false prints times and bytes"),
	NO_TRUNC("IDs and commands"),
	LATER("platform", 0, FLAG_STRING),
	IDS_ONLY,
};

static const struct flag import_flags[] = {
	FLAG("change", 'c', FLAG_LIST,
	     "Set CMD, ENTRYPOINT, ENV, EXPOSE, LABEL, STOPSIGNAL, USER, "
	     "VOLUME or WORKDIR, written as in a Dockerfile"),
	FLAG("message", 'm', FLAG_STRING,
	     "Comment that 'swarm image history' shows"),
	LATER("platform", 0, FLAG_STRING),
};

static const struct flag inspect_flags[] = {
	INSPECT_FORMAT,
	LATER("platform", 0, FLAG_STRING),
};

static const struct flag load_flags[] = {
	FLAG("input", 'i', FLAG_STRING,
	     "Archive, which may be compressed, or directory of an OCI layout "
	     "(default standard input)"),
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Print only the result, without progress"),
	LATER("platform", 0, FLAG_STRING),
};

static const struct flag ls_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "No effect; there are no intermediate images"),
	FLAG("digests", 0, FLAG_BOOL, "Add the column DIGEST"),
	FILTER('f', "reference, label, dangling, before, since and until"),
	LIST_FORMAT,
	NO_TRUNC("IDs"),
	IDS_ONLY,
	LATER("tree", 0, FLAG_BOOL),
};

static const struct flag prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Also remove images that have a name"),
	FILTER(0, "until, label, label! and dangling"),
	DO_NOT_ASK,
};

static const struct flag pull_flags[] = {
	LATER("all-tags", 'a', FLAG_BOOL),
	LATER("disable-content-trust", 0, FLAG_BOOL),
	LATER("platform", 0, FLAG_STRING),
	NAME_ONLY,
};

static const struct flag push_flags[] = {
	FLAG("all-tags", 'a', FLAG_BOOL,
	     "Send every tag that NAME has on this node"),
	LATER("disable-content-trust", 0, FLAG_BOOL),
	LATER("platform", 0, FLAG_STRING),
	NAME_ONLY,
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "For an ID, remove all of its names; for an image that tasks use, "
	     "remove only the name"),
	FLAG("no-prune", 0, FLAG_BOOL,
	     "No effect; images have no parents here"),
	LATER("platform", 0, FLAG_LIST),
};

static const struct flag save_flags[] = {
	OUTPUT,
	LATER("platform", 0, FLAG_STRING),
};

#define LOGIN_FLAGS                                                            \
	SECRET("password", 'p',                                                \
	       "Password or token; other users may see it here, so prefer "    \
	       "--password-stdin"),                                            \
		FLAG("password-stdin", 0, FLAG_BOOL,                           \
		     "Read the password or token from standard input"),        \
		FLAG("username", 'u', FLAG_STRING,                             \
		     "Your name at the registry (default: ask at the "         \
		     "terminal)")

static const struct flag login_flags[] = { LOGIN_FLAGS };

static const struct flag registry_add_flags[] = {
	TYPED("ca", 0, FLAG_STRING, "file",
	      "Trust the certificates in this PEM file for the registry; \"\" "
	      "removes them",
	      NULL),
	FLAG("insecure", 0, FLAG_BOOL,
	     "Accept any certificate of the registry, and plain HTTP"),
	FLAG("mirror", 0, FLAG_BOOL,
	     "Ask this registry first for images of Docker Hub"),
	LOGIN_FLAGS,
};

static const struct flag registry_ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter", "Select by name=PREFIX",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names of the registries"),
};

static const struct command rows[] = {
	GROUP("image", "Pull, load, list and remove the images of this node",
	      "swarm image pull nginx:1.27"),
	{ "image history", "history", "[OPTIONS] IMAGE",
	  "List the steps that built an image, the last one first",
	  "swarm image history --no-trunc nginx:1.27", FLAGS(history_flags), 1,
	  1, 0, cmd_image_history },
	{ "image import", "import", "[OPTIONS] FILE|- [REPOSITORY[:TAG]]",
	  "Make an image from a tar archive of a root directory",
	  "swarm image import -c 'CMD [\"httpd\", \"-f\"]' rootfs.tar web:1",
	  FLAGS(import_flags), 1, 2, 0, cmd_image_import },
	{ "image inspect", NULL, "[OPTIONS] IMAGE [IMAGE...]",
	  "Print the settings and layers of images",
	  "swarm image inspect --format '{{.Config.Cmd}}' nginx:1.27",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_image_inspect },
	{ "image load", "load", "[OPTIONS]",
	  "Read saved images; other nodes get them from this one",
	  "swarm image load -i images.tar", FLAGS(load_flags), 0, 0, 0,
	  cmd_image_load },
	{ "image ls", "image list, images", "[OPTIONS] [REPOSITORY[:TAG]]",
	  "List the images that this node has",
	  "swarm image ls --digests nginx", FLAGS(ls_flags), 0, 1, 0,
	  cmd_image_ls },
	{ "image prune", NULL, "[OPTIONS]",
	  "Remove this node's unnamed images that no task uses",
	  "swarm image prune --all --filter until=168h", FLAGS(prune_flags), 0,
	  0, 0, cmd_image_prune },
	{ "image pull", "pull", "[OPTIONS] NAME[:TAG|@DIGEST]",
	  "Fetch an image to this node, with your login",
	  "swarm image pull nginx:1.27", FLAGS(pull_flags), 1, 1, 0,
	  cmd_image_pull },
	{ "image push", "push", "[OPTIONS] NAME[:TAG]",
	  "Send an image to the registry that its name begins with",
	  "swarm image push registry.example.com/web:1", FLAGS(push_flags), 1,
	  1, 0, cmd_image_push },
	{ "image rm", "image remove, rmi", "[OPTIONS] IMAGE [IMAGE...]",
	  "Remove names of images, and each image with its last name",
	  "swarm image rm nginx:1.27", FLAGS(rm_flags), 1, ARGS_MANY, 0,
	  cmd_image_rm },
	{ "image save", "save", "[OPTIONS] IMAGE [IMAGE...]",
	  "Write images into one archive that 'image load' reads",
	  "swarm image save -o images.tar nginx:1.27 web:1", FLAGS(save_flags),
	  1, ARGS_MANY, 0, cmd_image_save },
	{ "image tag", "tag", "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
	  "Give an image an additional name",
	  "swarm image tag web:1 registry.example.com/web:1", NO_FLAGS, 2, 2, 0,
	  cmd_image_tag },

	GROUP("registry",
	      "Store logins, CAs and mirrors with which all nodes pull",
	      "swarm registry add -u ann registry.example.com"),
	{ "registry add", NULL, "[OPTIONS] HOST",
	  "Store a login, a CA or a mirror for the whole cluster",
	  "swarm registry add -u ann --password-stdin registry.example.com "
	  "<token.txt",
	  FLAGS(registry_add_flags), 1, 1, 0, cmd_registry_add },
	{ "registry ls", "registry list", "[OPTIONS]",
	  "List the cluster's registries, without their passwords",
	  "swarm registry ls", FLAGS(registry_ls_flags), 0, 0, 0,
	  cmd_registry_ls },
	{ "registry rm", "registry remove", "HOST [HOST...]",
	  "Delete the cluster's logins and trust for registries",
	  "swarm registry rm registry.example.com", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_registry_rm },

	{ "login", NULL, "[OPTIONS] [SERVER]",
	  "Check a login and store it for your own commands",
	  "swarm login -u ann --password-stdin registry.example.com <token.txt",
	  FLAGS(login_flags), 0, 1, 0, cmd_login },
	{ "logout", NULL, "[SERVER]", "Delete your own login for a registry",
	  "swarm logout registry.example.com", NO_FLAGS, 0, 1, 0, cmd_logout },
};

const struct command_table image_table = TABLE(rows);
