// Package jsonclip shortens the long strings of a JSON stream as it is read, so that a hostile server can't
// fill the memory or the store with one, whatever the stream is decoded into.
package jsonclip

import (
	"io"
	"net/http"
)

// The longest strings, in bytes of JSON.
const (
	textMax = 2000
	bodyMax = 400 << 10 // the value of "body": an issue or a comment of 65,536 characters fits
)

// Transport applies NewReader to the bodies of responses.
type Transport struct{ Next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.Next.RoundTrip(r)
	if err == nil {
		resp.Body = NewReader(resp.Body)
	}
	return resp, err
}

// NewReader returns a reader that omits the end of each long string.
func NewReader(r io.ReadCloser) io.ReadCloser { return &reader{ReadCloser: r} }

type reader struct {
	io.ReadCloser
	inText bool
	length int     // of the text
	max    int     // of the text
	cut    bool    // the text is longer
	escape int     // how many bytes are left of an escape sequence
	start  [4]byte // of the text
	isBody bool    // the text is the name "body", or what follows belongs to it
}

// Read implements io.Reader.
func (s *reader) Read(p []byte) (int, error) {
	for {
		n, err := s.ReadCloser.Read(p)
		kept := 0
		for _, b := range p[:n] {
			if s.keep(b) {
				p[kept] = b
				kept++
			}
		}
		if kept > 0 || n == 0 || err != nil {
			return kept, err
		}
	}
}

// keep reports whether the next byte is kept.
func (s *reader) keep(b byte) bool {
	switch {
	case !s.inText:
		switch b {
		case '"':
			s.inText, s.length, s.max = true, 0, textMax
			if s.isBody {
				s.max = bodyMax
			}
		case ':', ' ', '\n', '\r', '\t':
		default:
			s.isBody = false
		}
		return true
	case s.escape > 0:
		if s.escape--; b == 'u' { // four digits follow
			s.escape = 4
		}
	case b == '"':
		s.inText, s.isBody = false, !s.isBody && s.length == len(s.start) && string(s.start[:]) == "body"
		return true
	default:
		s.cut = s.length >= s.max // not within an escape sequence
		if b == '\\' {
			s.escape = 1
		}
	}
	if s.length < len(s.start) {
		s.start[s.length] = b
	}
	s.length++
	return !s.cut
}
