FROM scratch AS app-1
COPY busybox app /bin/
ENV PATH=/bin VERSION=1
RUN ["busybox", "--install", "-s", "/bin"]
RUN mkdir -p /www/cgi-bin /seed /run /root /var /tmp && chmod 1777 /tmp && chmod 755 /bin/app && \
    printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n' >/etc/passwd && \
    printf 'root:x:0:\nnogroup:x:65534:\n' >/etc/group && \
    for name in /bin/note /bin/call /bin/resolve /www/cgi-bin/name /www/cgi-bin/peer; do ln -s /bin/app $name; done && \
    echo fresh >/seed/file && chown -R 999:999 /seed && chmod 750 /seed
FROM app-1 AS app-2
ENV VERSION=2
FROM app-1 AS app-volume
VOLUME /data
