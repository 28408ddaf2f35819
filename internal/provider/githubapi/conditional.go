package githubapi

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/google/go-github/v88/github"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/pace"
)

// These limit the cached responses of a process to 32 MiB. They are compressed, because lists of checks are long
// and repetitive.
const (
	cachedMax      = 2048
	cachedMaxBytes = 16 << 10
)

// responses has the latest responses, by the digest of their token and URL. None is used unless GitHub confirms it.
var responses cache.Map[[sha256.Size]byte, cachedResponse]

type cachedResponse struct {
	etag, link string
	compressed []byte
}

// conditional returns a client for GET requests that polls repeat. An unchanged response costs nothing of the
// hourly limit.
func (c *Client) conditional() *Client {
	repeated := *c
	repeated.transport = revalidator{c.transport}
	return &repeated
}

// pacing returns the context in which a request waits for the Pacer. Bulk work pays for no conditional request.
func (c *Client) pacing(ctx context.Context) context.Context {
	if _, conditional := c.transport.(revalidator); conditional {
		return pace.WithoutBulk(ctx)
	}
	return ctx
}

// revalidator sends If-None-Match, and replaces the status 304 with the cached response.
type revalidator struct{ next http.RoundTripper }

func (v revalidator) RoundTrip(r *http.Request) (*http.Response, error) {
	key := sha256.Sum256([]byte(r.Header.Get("Authorization") + "\n" + r.URL.String()))
	cached, known := responses.Get(key)
	if known {
		r = r.Clone(r.Context())
		r.Header.Set("If-None-Match", cached.etag)
	}
	resp, err := v.next.RoundTrip(r)
	switch {
	case err != nil:
		return nil, err
	case known && resp.StatusCode == http.StatusNotModified:
		_ = resp.Body.Close()
		resp.StatusCode = http.StatusOK
		resp.Body = flate.NewReader(bytes.NewReader(cached.compressed))
		resp.Header.Set("Link", cached.link)
		resp.Header.Del(github.HeaderRateLimit) // so that a Pacer does not count it
	case resp.StatusCode == http.StatusOK && resp.Header.Get("ETag") != "":
		if fresh, ok := copyResponse(resp); ok {
			responses.Put(key, fresh, cachedMax)
		}
	}
	return resp, nil
}

// copyResponse leaves the response readable. It reports false if that is incomplete or too large.
func copyResponse(resp *http.Response) (cachedResponse, bool) {
	start, err := io.ReadAll(io.LimitReader(resp.Body, freeBytes))
	var rest io.Reader = resp.Body
	if err != nil {
		rest = readFunc(func([]byte) (int, error) { return 0, err })
	}
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), rest), resp.Body}
	if err != nil || len(start) == freeBytes {
		return cachedResponse{}, false
	}
	var compressed bytes.Buffer
	w, _ := flate.NewWriter(&compressed, flate.BestSpeed) // the level is valid, and a buffer does not fail
	_, _ = w.Write(start)
	_ = w.Close()
	out := cachedResponse{etag: resp.Header.Get("ETag"), link: resp.Header.Get("Link"), compressed: bytes.Clone(compressed.Bytes())}
	return out, compressed.Len() <= cachedMaxBytes && fits(out.etag, out.link)
}

// UpdatedSince reports whether an issue or pull request of a repository was updated at a time or later. Asking
// again with the same time is free until one is.
func (c *Client) UpdatedSince(ctx context.Context, repo string, since time.Time) (bool, error) {
	query := url.Values{"state": {"all"}, "sort": {"updated"}, "since": {since.UTC().Format(time.RFC3339)}, "per_page": {"1"}}
	page, err := get[[1]*struct{}](ctx, c.conditional(), "repos/"+repo+"/issues?"+query.Encode())
	return page[0] != nil, err
}
