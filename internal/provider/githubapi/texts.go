package githubapi

import "io"

// How long a text in an answer can be, in bytes of JSON. GitHub's texts are shorter.
const (
	textMax = 2000
	bodyMax = 400 << 10 // of an issue or a comment, which has up to 65,536 characters
)

// shortTexts is the body of an answer, in which the end of each long text is left out. So a hostile server
// can't fill the memory or the store with a text, whatever the answer is decoded into.
type shortTexts struct {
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
func (s *shortTexts) Read(p []byte) (int, error) {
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

// keep reports whether the next byte is not left out.
func (s *shortTexts) keep(b byte) bool {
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
