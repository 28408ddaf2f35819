package httpcall

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Compression is the compression of a request's body; "" for none.
type Compression string

// The compressions that are read. AcceptEncoding lists them for the header of that name.
const (
	gzipped        Compression = "gzip"
	deflated       Compression = "deflate"
	AcceptEncoding             = "gzip, deflate"
)

// ParseCompression reads the header Content-Encoding. Respond to an error with the status 415. A value that
// names no compression is ignored, because some senders put the character set there.
func ParseCompression(header string) (found Compression, _ error) {
	for name := range strings.SplitSeq(strings.ToLower(header), ",") {
		switch name = strings.TrimPrefix(strings.TrimSpace(name), "x-"); name {
		case string(gzipped), string(deflated):
			if found != "" {
				return "", errors.New("the Content-Encoding has several compressions: compress the body once, with gzip or deflate")
			}
			found = Compression(name)
		case "br", "zstd", "compress", "snappy", "lz4", "bzip2", "xz":
			return "", fmt.Errorf("the Content-Encoding %s is not supported: use gzip, deflate, or no compression", name)
		}
	}
	return found, nil
}

// Reader returns the decompressed body. The caller limits the size of both.
func (c Compression) Reader(body io.Reader) (io.Reader, error) {
	if c == "" {
		return body, nil
	}
	buffered := bufio.NewReader(body)
	start, err := buffered.Peek(2)
	switch {
	case errors.Is(err, io.EOF):
		return buffered, nil
	case err != nil:
		return nil, err
	case c == deflated && isZlibHeader(start):
		return zlib.NewReader(buffered)
	case c == deflated: // some senders omit the zlib wrapper (RFC 9110, section 8.4.1.2)
		return flate.NewReader(buffered), nil
	case bytes.Equal(start, []byte{0x1f, 0x8b}):
		return gzip.NewReader(buffered)
	}
	return buffered, nil // a proxy has decompressed it, and kept the header
}

// isZlibHeader checks the method and the checksum of RFC 1950, section 2.2.
func isZlibHeader(b []byte) bool { return b[0]&0x0f == 8 && (int(b[0])<<8|int(b[1]))%31 == 0 }

// Damaged returns the detail of the response to a body that Reader can't read.
func (c Compression) Damaged() string {
	return fmt.Sprintf("the body is incomplete or is not valid %s, which its Content-Encoding names", c)
}
