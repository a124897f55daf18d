"""images.py - real images for the tests: copies files of this machine's Debian
packages into a root file system and makes an image of it with umoci."""
import glob
import os
import shutil
import subprocess

BUSYBOX = "/bin/busybox"


def sh(*argv):
    subprocess.run(argv, check=True, stdout=subprocess.DEVNULL)


def output(*argv):
    return subprocess.run(argv, check=True, capture_output=True).stdout.decode()


def copy(path, rootfs):
    """Copies a file, link or directory to the same path below rootfs."""
    to = rootfs + path
    if os.path.islink(path):
        os.makedirs(os.path.dirname(to), exist_ok=True)
        if not os.path.lexists(to):
            os.symlink(os.readlink(path), to)
        target = os.path.join(os.path.dirname(path), os.readlink(path))
        if os.path.isfile(target):
            copy(os.path.realpath(path), rootfs)
    elif os.path.isdir(path):
        os.makedirs(to, exist_ok=True)
    elif os.path.isfile(path) and not os.path.exists(to):
        os.makedirs(os.path.dirname(to), exist_ok=True)
        shutil.copy2(path, to)


def libraries(program, rootfs):
    for word in output("ldd", program).split():
        if word.startswith("/"):
            real = os.path.realpath(word)
            copy(real, rootfs)
            to = rootfs + word
            if real != word and not os.path.lexists(to):
                os.makedirs(os.path.dirname(to), exist_ok=True)
                os.symlink(real, to)


def base(rootfs):
    """Creates what most programs need: a shell, users, some directories."""
    for d in ("bin", "etc", "tmp", "var/log", "var/lib", "run", "root", "lib"):
        os.makedirs(os.path.join(rootfs, d), exist_ok=True)
    os.chmod(os.path.join(rootfs, "tmp"), 0o1777)
    shutil.copy2(BUSYBOX, os.path.join(rootfs, "bin/busybox"))
    for name in ("sh", "wget", "cat", "sleep", "ls", "id", "env", "nc", "kill",
                 "mount", "hostname", "touch", "stat", "grep"):
        link = os.path.join(rootfs, "bin", name)
        if not os.path.lexists(link):
            os.symlink("busybox", link)
    for name in ("passwd", "group"):
        shutil.copy2("/etc/" + name, os.path.join(rootfs, "etc", name))


def layout(where, name, fill, config):
    """Creates an OCI layout at where/NAME. fill(rootfs) creates its files,
    config has flags of "umoci config"."""
    image = os.path.join(where, name)
    bundle = os.path.join(where, name + "-bundle")
    sh("umoci", "init", "--layout", image)
    sh("umoci", "new", "--image", image + ":latest")
    sh("umoci", "unpack", "--image", image + ":latest", bundle)
    base(os.path.join(bundle, "rootfs"))
    fill(os.path.join(bundle, "rootfs"))
    sh("umoci", "repack", "--image", image + ":latest", bundle)
    sh("umoci", "config", "--image", image + ":latest", *config)
    shutil.rmtree(bundle)
    return image


def fill_package(packages, programs):
    def fill(rootfs):
        for package in packages:
            for path in output("dpkg", "-L", package).split("\n"):
                if path and not path.startswith(("/usr/share/doc", "/lib/systemd",
                                                 "/usr/share/man", "/.")):
                    copy(path, rootfs)
        for program in programs:
            copy(program, rootfs)
            libraries(program, rootfs)
    return fill


def busybox(where):
    return layout(where, "busybox", lambda rootfs: None,
                  ["--config.cmd", "sh"])


def nginx(where):
    def fill(rootfs):
        fill_package(["nginx-common"], ["/usr/sbin/nginx"])(rootfs)
        # Uses Debian's configuration, but runs in the foreground and logs to
        # stdout and stderr.
        for d in ("var/log/nginx", "var/lib/nginx"):
            os.makedirs(os.path.join(rootfs, d), exist_ok=True)
        for name, to in (("access.log", "/dev/stdout"),
                         ("error.log", "/dev/stderr")):
            os.symlink(to, os.path.join(rootfs, "var/log/nginx", name))
        shutil.rmtree(os.path.join(rootfs, "etc/nginx/modules-enabled"),
                      ignore_errors=True)
        os.makedirs(os.path.join(rootfs, "etc/nginx/modules-enabled"))
        sites = os.path.join(rootfs, "etc/nginx/sites-enabled")
        os.makedirs(sites, exist_ok=True)
        shutil.copy2("/etc/nginx/sites-available/default",
                     os.path.join(sites, "default"))
    return layout(where, "nginx", fill, [
        "--config.entrypoint", "nginx", "--config.cmd", "-g",
        "--config.cmd", "daemon off;", "--config.env",
        "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
        "--config.exposedports", "80/tcp", "--config.stopsignal", "SIGQUIT"])


def redis(where):
    def fill(rootfs):
        fill_package([], ["/usr/bin/redis-server", "/usr/bin/redis-cli"])(rootfs)
        os.makedirs(os.path.join(rootfs, "data"))
    return layout(where, "redis", fill, [
        "--config.entrypoint", "redis-server", "--config.env",
        "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "--config.workingdir", "/data",
        "--config.volume", "/data", "--config.exposedports", "6379/tcp"])


def postgres(where):
    """Creates its database at the first start. Lets everybody in, unless
    POSTGRES_PASSWORD_FILE names a file with a password."""
    home = sorted(glob.glob("/usr/lib/postgresql/*"))[-1]
    version = os.path.basename(home)

    def fill(rootfs):
        fill_package([f"postgresql-{version}"], [
            f"{home}/bin/{name}" for name in ("initdb", "postgres", "psql")])(rootfs)
        for name in ("lib/llvmjit.so", "lib/bitcode"):  # want LLVM
            path = rootfs + os.path.join(home, name)
            if os.path.isdir(path):
                shutil.rmtree(path)
            elif os.path.exists(path):
                os.remove(path)
        for zone in ("UTC", "GMT", "Etc/UTC"):
            copy(f"/usr/share/zoneinfo/{zone}", rootfs)
        os.symlink(home + "/bin/psql", rootfs + "/bin/psql")
        os.mkdir(rootfs + "/data", 0o700)
        shutil.chown(rootfs + "/data", "postgres", "postgres")
        with open(rootfs + "/bin/start", "w") as f:
            f.write(f"""#!/bin/sh
[ -s /data/PG_VERSION ] || {{
	{home}/bin/initdb -D /data -U postgres --auth=trust --locale=C \\
		${{POSTGRES_PASSWORD_FILE:+--pwfile=$POSTGRES_PASSWORD_FILE}}
	how=${{POSTGRES_PASSWORD_FILE:+scram-sha-256}}
	echo "host all all all ${{how:-trust}}" >>/data/pg_hba.conf
	busybox sync /data/pg_hba.conf
}}
exec {home}/bin/postgres -D /data -h 0.0.0.0 -k /tmp
""")
        os.chmod(rootfs + "/bin/start", 0o755)
    return layout(where, "postgres", fill, [
        "--config.entrypoint", "/bin/start", "--config.user", "postgres",
        "--config.env", "PATH=/usr/bin:/bin", "--config.volume", "/data",
        "--config.exposedports", "5432/tcp", "--config.stopsignal", "SIGINT"])


def mariadb(where):
    """Has the database "test" at /data, for a new volume to begin with. Lets
    everybody in."""
    flags = ["--no-defaults", "--user=root", "--innodb-log-file-size=4M",
             "--innodb-buffer-pool-size=16M"]

    def fill(rootfs):
        fill_package([], ["/usr/sbin/mariadbd"])(rootfs)
        os.mkdir(rootfs + "/data")
        subprocess.run(["/usr/sbin/mariadbd", *flags, f"--datadir={rootfs}/data",
                        "--bootstrap"], input=b"create database test;\n",
                       check=True, capture_output=True)
    return layout(where, "mariadb", fill, [
        word for arg in ("/usr/sbin/mariadbd", *flags, "--datadir=/data",
                         "--socket=/tmp/socket", "--skip-grant-tables",
                         "--skip-name-resolve")
        for word in ("--config.entrypoint", arg)])


def fill_with_modules(packages, programs):
    """Also copies the libraries that the packages' modules need."""
    def fill(rootfs):
        fill_package(packages, programs)(rootfs)
        for path in output("dpkg", "-L", *packages).split("\n"):
            if path.endswith(".so") and not os.path.islink(path):
                libraries(path, rootfs)
    return fill


def php(where):
    """php-fpm on port 9000, with the modules for PostgreSQL and Redis."""
    program = sorted(glob.glob("/usr/sbin/php-fpm?*"))[-1]
    version = program.removeprefix("/usr/sbin/php-fpm")
    modules = ("pgsql", "igbinary", "redis")

    def fill(rootfs):
        fill_with_modules([f"php{version}-{m}" for m in modules],
                          [program])(rootfs)
        copy("/usr/share/zoneinfo/UTC", rootfs)
        with open(rootfs + "/etc/php.ini", "w") as f:
            f.writelines(f"extension={m}\n" for m in modules)
        with open(rootfs + "/etc/fpm.conf", "w") as f:
            f.write("[global]\nerror_log=/proc/self/fd/2\n[www]\nuser=root\n"
                    "listen=9000\npm=static\npm.max_children=2\nclear_env=no\n")
    return layout(where, "php", fill, [
        word for arg in (program, "-Rc/etc/php.ini", "-y/etc/fpm.conf")
        for word in ("--config.entrypoint", arg)] + [
        "--config.env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
        "--config.stopsignal", "SIGQUIT"])


def python(where, modules="rq redis click psycopg2 pkg-resources async-timeout packaging"):
    """Debian's Python with these of its packages python3-*."""
    program = os.path.realpath("/usr/bin/python3")
    name = os.path.basename(program)
    packages = [f"lib{name}-minimal", f"lib{name}-stdlib"] + [
        "python3-" + p for p in modules.split()]
    return layout(
        where, "python",
        fill_with_modules(packages, ["/usr/bin/python3", program]),
        ["--config.env", "PATH=/usr/bin:/bin"])


def rabbitmq(where):
    """Debian's RabbitMQ. Its user guest may connect from anywhere."""
    erlang = ["erlang-" + name for name in (
        "base", "asn1", "crypto", "eldap", "inets", "mnesia", "os-mon", "public-key",
        "runtime-tools", "ssl", "syntax-tools", "tools", "xmerl")]

    def fill(rootfs):
        fill_with_modules(["rabbitmq-server", *erlang], [
            glob.glob("/usr/lib/erlang/erts-*/bin/" + name)[0]
            for name in ("beam.smp", "epmd")])(rootfs)
        for name in ("basename", "dirname", "readlink", "sed", "uname"):
            os.symlink("busybox", f"{rootfs}/bin/{name}")
        os.makedirs(rootfs + "/etc/rabbitmq", exist_ok=True)
        with open(rootfs + "/etc/rabbitmq/rabbitmq.conf", "w") as f:
            f.write("loopback_users = none\n")
    return layout(where, "rabbitmq", fill, [
        "--config.entrypoint", "/usr/lib/rabbitmq/bin/rabbitmq-server",
        *(word for row in ("PATH=/usr/bin:/bin", "HOME=/var/lib/rabbitmq", "LANG=C.UTF-8",
                           "RABBITMQ_LOGS=-", "ERL_FLAGS=+S 1 +sbwt none")
          for word in ("--config.env", row))])


def openvpn(where):
    return layout(where, "openvpn", fill_package([], ["/usr/sbin/openvpn"]),
                  ["--config.entrypoint", "/usr/sbin/openvpn", "--config.env",
                   "PATH=/usr/sbin:/usr/bin:/sbin:/bin"])
