package policies

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// requestTime lets actions overtake a poll, and people overtake a write.
const requestTime = 20 * time.Millisecond

// trackerRequest is a request by triggerd.
type trackerRequest struct {
	*http.Request
	body string
}

func (r trackerRequest) isGraphQL() bool { return strings.HasSuffix(r.URL.Path, "/graphql") }

func (r trackerRequest) writes() bool {
	if r.isGraphQL() {
		return strings.Contains(r.body, "mutation")
	}
	return r.Method != http.MethodGet
}

func (r trackerRequest) listsIssues(on trackerKind) bool {
	if on == linear {
		return strings.Contains(r.body, "issues(") && strings.Contains(r.body, "gte")
	}
	return strings.HasSuffix(r.URL.Path, "/issues")
}

func (r trackerRequest) names(i issue) bool {
	switch i := i.(type) {
	case nil:
		return false
	case *linearIssue:
		return strings.Contains(r.body, i.ID)
	case *gitHubIssue:
		if r.isGraphQL() {
			return strings.Contains(r.body, `"`+i.NodeID+`"`)
		}
	}
	return strings.Contains(r.URL.Path+"/", fmt.Sprintf("/issues/%d/", i.number()))
}

// trackerProxy stands between triggerd and the tracker. It fails requests, and records what each write has changed.
type trackerProxy struct {
	*drillRun
	next http.RoundTripper
}

func (p trackerProxy) RoundTrip(sent *http.Request) (response *http.Response, err error) {
	r := trackerRequest{Request: sent.Clone(sent.Context())}
	if sent.Body != nil {
		body, err := io.ReadAll(sent.Body)
		if err != nil {
			return nil, err
		}
		r.body = string(body)
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	time.Sleep(requestTime)
	if err := sent.Context().Err(); err != nil {
		return nil, err
	}
	p.busy <- struct{}{}
	defer func() { <-p.busy }()
	for _, i := range p.ongoing {
		if status := p.statusDuring(i, r); status != 0 {
			p.injected[i.kind]++
			return p.rejection(r, status), nil
		}
	}
	response, err = p.next.RoundTrip(r.Request)
	for _, w := range p.issues {
		if r.writes() && r.names(w.issue) {
			p.observe(w, byTriggerd)
		}
	}
	return response, err
}

// statusDuring returns the status with which an incident fails a request, or 0.
func (p trackerProxy) statusDuring(i incident, r trackerRequest) int {
	when := func(fails bool, status int) int {
		if fails {
			return status
		}
		return 0
	}
	switch i.kind {
	case tokenRejected:
		return http.StatusUnauthorized
	case requestsFail:
		return http.StatusBadGateway
	case allNotFound:
		return http.StatusNotFound
	case writesRejected:
		return when(r.writes(), http.StatusForbidden)
	case listsFail:
		return when(r.listsIssues(p.tracker), http.StatusBadGateway)
	case briefNotFound:
		hasBegun := p.injected[i.kind] > 0 || r.writes()
		return when(hasBegun && p.injected[i.kind] < i.requests, http.StatusNotFound)
	case issueUnreadable:
		return when(!r.writes() && r.names(p.issues[0].issue), http.StatusInternalServerError)
	case issueNotFound:
		return when(r.names(p.issues[0].issue), http.StatusNotFound)
	}
	return 0
}

func (p trackerProxy) rejection(r trackerRequest, status int) *http.Response {
	body := fmt.Sprintf(`{"message":%q}`, http.StatusText(status))
	if p.tracker == linear && status == http.StatusForbidden {
		status = http.StatusBadRequest
		body = `{"errors":[{"message":"Forbidden","extensions":{"code":"FORBIDDEN","type":"forbidden"}}]}`
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r.Request}
}

// serverProxy stands before triggerd in virtual time. While the server is down, it discards the webhooks.
type serverProxy struct{ *drillRun }

func (p serverProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if transport := p.toServer.Load(); transport != nil {
		return transport.RoundTrip(r)
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}
