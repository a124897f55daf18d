FROM python:3.13-slim
# A new volume inherits the owner of this directory.
RUN mkdir /data && chown nobody /data
COPY app.py /
USER nobody
CMD ["python", "/app.py"]
