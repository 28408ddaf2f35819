package inbound

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"

	"golang.org/x/sync/semaphore"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/provider"
)

// errNoRoom says that the large bodies in flight have reached bodiesMax.
var errNoRoom = errors.New("too many large deliveries at the same time")

// keptBody keeps the first bytes that are written to it. Once it is large, it counts towards bodiesMax.
type keptBody struct {
	kept   bytes.Buffer
	keep   int64
	bodies *semaphore.Weighted
	// reserved is its share of bodies.
	reserved int64
}

func (b *keptBody) reserve() error {
	if b.reserved > 0 || b.keep <= smallBody {
		return nil
	}
	if !b.bodies.TryAcquire(b.keep) {
		return errNoRoom
	}
	b.reserved = b.keep
	b.kept.Grow(int(b.keep) - b.kept.Len())
	return nil
}

func (b *keptBody) release() { b.bodies.Release(b.reserved) }

func (b *keptBody) Write(p []byte) (int, error) {
	if b.kept.Len()+len(p) > smallBody {
		if err := b.reserve(); err != nil {
			return 0, err
		}
	}
	_, _ = b.kept.Write(p[:min(len(p), int(b.keep)-b.kept.Len())])
	return len(p), nil
}

// read reads a request's body, and returns the verifiers that have seen it. limit applies before and after
// decompression. Some senders sign what they send, and others compress what they have signed, so a compressed
// body is verified in both forms.
func (b *keptBody) read(w http.ResponseWriter, r *http.Request, limit int64, newVerifiers func() []provider.Verifier) ([]provider.Verifier, error) {
	compression, err := httpcall.ParseCompression(r.Header.Get("Content-Encoding"))
	if err != nil {
		w.Header().Set("Accept-Encoding", httpcall.AcceptEncoding)
		return nil, &Rejection{Status: http.StatusUnsupportedMediaType, Why: err.Error()}
	}
	if r.ContentLength > limit {
		return nil, tooLarge(w, limit, compression)
	}
	if compression == "" && r.ContentLength >= 0 {
		b.keep = min(b.keep, r.ContentLength)
	}
	if r.ContentLength < 0 || r.ContentLength > smallBody {
		if err := b.reserve(); err != nil {
			return nil, err
		}
	}
	verifiers := newVerifiers()
	body, err := compression.Reader(shownTo(verifiers, http.MaxBytesReader(w, r.Body, limit)))
	if err == nil && compression != "" {
		ofPlain := newVerifiers()
		body = shownTo(ofPlain, http.MaxBytesReader(w, io.NopCloser(body), limit))
		verifiers = append(verifiers, ofPlain...)
	}
	if err == nil {
		_, err = io.Copy(b, body)
	}
	switch {
	case err == nil, errors.Is(err, errNoRoom):
		return verifiers, err
	case errors.As(err, new(*http.MaxBytesError)):
		return nil, tooLarge(w, limit, compression)
	case compression != "":
		return nil, &Rejection{Status: http.StatusBadRequest, Why: compression.Damaged()}
	}
	return nil, &Rejection{Status: http.StatusBadRequest, Why: "the body could not be read"}
}

// shownTo returns a reader that also writes a body to the verifiers.
func shownTo(verifiers []provider.Verifier, body io.Reader) io.Reader {
	for _, v := range verifiers {
		body = io.TeeReader(body, v)
	}
	return body
}

func tooLarge(w http.ResponseWriter, limit int64, compression httpcall.Compression) error {
	w.Header().Set("Connection", "close")
	why := fmt.Sprintf("the body must not exceed %d MiB", limit>>20)
	if compression != "" {
		why += ", also after decompression"
	}
	return &Rejection{Status: http.StatusRequestEntityTooLarge, Why: why}
}
