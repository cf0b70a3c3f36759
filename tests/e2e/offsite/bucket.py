"""A bucket with the S3 API's uploads and downloads, and the restrictions that MinIO lacks.

usage: bucket.py PORT DIRECTORY

It stores objects in DIRECTORY. The file DIRECTORY.rules has the words that apply:

    checksum       refuses data without a checksum, as AWS does under Object Lock
    flip           alters a bit of the data on its way, up or down
    kms            has ETags that are not MD5 sums, as with default encryption by KMS
    put-only       refuses all but s3:PutObject
    no-overwrite   refuses to replace an object
    full           refuses all data
"""
import base64
import hashlib
import http.server
import pathlib
import sys
import urllib.parse

directory = pathlib.Path(sys.argv[2])
parts = {}
REQUEST_ID = "4442587FB7D0A2F9"
HOST_ID = "Uuag1LuByRx9e6j5Onimru9pO4ZVKnJ2Qz7/C1NPcfTWAtRPfTaOFg==" * 2


class Refusal(Exception):
    pass


def flip(data):
    return data[:-1] + bytes([data[-1] ^ 1])


class Bucket(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, text="", etag="", data=b""):
        body = text.encode() + data
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.send_header("ETag", f'"{etag}"')
        self.send_header("Last-Modified", self.date_time_string())
        self.send_header("x-amz-request-id", REQUEST_ID)
        self.send_header("x-amz-id-2", HOST_ID)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def etag(self, data):
        return hashlib.md5(data + b"kms" if "kms" in self.rules else data).hexdigest()

    def check_data(self, data):
        checksum = self.headers.get("Content-MD5")
        if "full" in self.rules:
            raise Refusal(400, "QuotaExceeded", "The bucket is full")
        if checksum is None and "checksum" in self.rules:
            raise Refusal(400, "InvalidRequest", "Content-MD5 is required")
        if checksum is not None and base64.b64decode(checksum) != hashlib.md5(data).digest():
            raise Refusal(400, "BadDigest", "The Content-MD5 did not match")

    def store(self, file, data):
        if file.exists() and "no-overwrite" in self.rules:
            raise Refusal(403, "AccessDenied", "The object is under retention")
        file.write_bytes(data)

    def upload(self, file, query, data):
        if "uploads" in query:
            parts[file] = {}
            self.answer(200, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
        elif self.command == "POST":
            pieces = [piece for _, piece in sorted(parts[file].items())]
            self.store(file, b"".join(pieces))
            etag = self.etag(b"".join(hashlib.md5(p).digest() for p in pieces)) + f"-{len(pieces)}"
            self.answer(200, f"<CompleteMultipartUploadResult><ETag>{etag}</ETag></CompleteMultipartUploadResult>")
        else:
            if "flip" in self.rules:
                data = flip(data)
            self.check_data(data)
            if "partNumber" in query:
                parts[file][int(query["partNumber"][0])] = data
            else:
                self.store(file, data)
            self.answer(200, etag=self.etag(data))

    def list_objects(self, prefix):
        rows = "".join(f"<Contents><Key>{prefix}{file.name}</Key><Size>{file.stat().st_size}</Size>"
                       f"<ETag>{self.etag(file.read_bytes())}</ETag>"
                       "<LastModified>2027-01-01T00:00:00.000Z</LastModified></Contents>"
                       for file in directory.iterdir())
        self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>")

    def serve(self):
        self.rules = directory.with_suffix(".rules").read_text().split()
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        _, _, key = url.path.strip("/").partition("/")
        file = directory / pathlib.Path(key).name
        query = urllib.parse.parse_qs(url.query, keep_blank_values=True)
        try:
            if key and self.command in ("PUT", "POST"):
                self.upload(file, query, data)
            elif "put-only" in self.rules or self.command not in ("HEAD", "GET"):
                raise Refusal(403, "AccessDenied", "Access Denied")
            elif not key:
                self.list_objects(query.get("prefix", [""])[0])
            elif file.is_file():
                data = file.read_bytes()
                self.answer(200, etag=self.etag(data), data=flip(data) if "flip" in self.rules else data)
            else:
                self.answer(404)
        except Refusal as refusal:
            status, code, message = refusal.args
            self.answer(status, f'<?xml version="1.0"?>\n<Error><Code>{code}</Code><Message>{message}</Message>'
                        f"<RequestId>{REQUEST_ID}</RequestId><HostId>{HOST_ID}</HostId></Error>")

    do_HEAD = do_GET = do_PUT = do_POST = do_DELETE = serve


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Bucket).serve_forever()
