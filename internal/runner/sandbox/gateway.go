package sandbox

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// gateway leads to a run's own part of triggerd. The zero value leads nowhere.
type gateway struct {
	// ReportURL is the run's report URL inside.
	ReportURL string

	server             *url.URL
	reportPath, tenant string
}

func newGateway(reportURL string) gateway {
	address, tenant, ok := trigger.SplitReportURL(reportURL)
	server, err := url.Parse(address)
	if !ok || err != nil {
		return gateway{}
	}
	rest := strings.TrimPrefix(reportURL, address)
	reportPath, _, _ := strings.Cut(rest, "?")
	return gateway{ReportURL: "http://" + proxyAddress + rest, server: server, reportPath: reportPath, tenant: tenant}
}

// admits reports whether a request is a report of the run, or a call for a card with the run's credential. The
// server decides which card and which calls that credential allows.
func (g *gateway) admits(r *http.Request) bool {
	switch {
	case g.server == nil, path.Clean(r.URL.Path) != r.URL.Path:
		return false
	case r.URL.EscapedPath() == g.reportPath:
		return true
	}
	return r.Header.Get("Authorization") == "Bearer "+g.ReportURL && strings.HasPrefix(r.URL.EscapedPath(), "/v1/tenants/"+g.tenant+"/cards/")
}

func (g *gateway) passToServer(w http.ResponseWriter, r *http.Request) {
	if !g.admits(r) {
		httpcall.WriteProblem(w, http.StatusForbidden, "the sandbox allows only the run's reports, and calls for its card")
		return
	}
	relay := httputil.ReverseProxy{ErrorLog: silent, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(g.server)
		r.Out.Header = make(http.Header) // others could name a user or another route to a proxy in front of the server
		for _, name := range []string{"Accept", "Authorization", "Content-Type", "Idempotency-Key", "If-Match", "User-Agent"} {
			if value := r.In.Header.Get(name); value != "" {
				r.Out.Header.Set(name, value)
			}
		}
	}}
	relay.ServeHTTP(w, r)
}
