package api

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/urlpath"
)

// unproxy translates between public paths and routes, so that no handler knows about proxies. Requests lose
// the sub-path of the public URL, unless the proxy has removed it, and Location headers gain it.
func (a *API) unproxy(w http.ResponseWriter, r *http.Request) (http.ResponseWriter, *http.Request) {
	if a.public.Prefix != "" {
		// A path that is a route stays as it is, because the sub-path may be /v1 or /r.
		if _, route := a.mux.Handler(r); route == "" {
			r = withPath(r, a.public.Strip(r.URL.EscapedPath()))
		}
		writer := &locationWriter{ResponseWriter: w, public: a.public}
		// Apache's ProxyPassReverse would add the sub-path to a bare path a second time.
		if strings.EqualFold(r.Header.Get("X-Forwarded-Host"), a.public.Host) {
			writer.public.Prefix = a.public.Origin + a.public.Prefix
		}
		w = writer
	}
	path := r.URL.EscapedPath()
	if slashes := urlpath.Slashes(path); slashes != path && (strings.HasPrefix(path, "/v1/") || strings.HasPrefix(path, "/w/")) {
		w.Header().Set(urlpath.CommaHeader, "1")
		r = withPath(r, slashes)
	}
	return w, r
}

// withPath returns a copy of the request with another escaped path.
func withPath(r *http.Request, escaped string) *http.Request {
	path, err := url.PathUnescape(escaped)
	if err != nil {
		return r
	}
	r = r.Clone(r.Context())
	r.URL.Path = path
	r.URL.RawPath = escaped
	return r
}

// locationWriter adds the public prefix to the Location header of a response.
type locationWriter struct {
	http.ResponseWriter
	public urlpath.Public
}

func (w *locationWriter) WriteHeader(status int) {
	if location := w.Header().Get("Location"); location != "" {
		w.Header().Set("Location", w.public.Add(location))
	}
	w.ResponseWriter.WriteHeader(status)
}

// Flush implements http.Flusher, without which the compressor of the web UI would buffer event streams.
func (w *locationWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

// Unwrap is for http.ResponseController.
func (w *locationWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
