package gitea

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const statusPending = "pending"

// commitStatus is the latest status of one context. Each job of the server's own workflows has one.
type commitStatus struct {
	Context     string    `json:"context"`
	State       string    `json:"status"`
	Description string    `json:"description"`
	URL         string    `json:"target_url"`
	UpdatedAt   time.Time `json:"updated_at"`
}

var (
	// canceled matches the description of a canceled job, whose status is a failure.
	canceled = lazyregexp.MustCompile(`^(Has been cancelled|Canceled after )`)
	// logTime matches the time before each line of a log.
	logTime = lazyregexp.MustCompile(`(?m)^\d{4}-\d\d-\d\dT[\d:.]+Z `)
)

// listChecks returns the checks of a commit, without their logs.
func (c *client) listChecks(ctx context.Context, repo, commit string) ([]tracker.Check, error) {
	var checks []tracker.Check
	for n := 1; n <= pagesMax; n++ {
		var page struct{ Statuses []commitStatus }
		path := fmt.Sprintf("/repos/%s/commits/%s/status?limit=%d&page=%d", repo, url.PathEscape(commit), pageMax, n)
		resp, err := c.shortening().call(ctx, http.MethodGet, path, nil, &page)
		if err != nil {
			return nil, err
		}
		had := len(checks)
		for _, s := range page.Statuses {
			if !slices.ContainsFunc(checks, func(have tracker.Check) bool { return have.Name == s.Context }) {
				checks = append(checks, c.check(s))
			}
		}
		if total, ok := totalOf(resp); len(checks) == had || ok && len(checks) >= total {
			break
		}
	}
	return checks, nil
}

// readChecks sets the checks of f.Head. A log that can't be read is left out.
func (c *client) readChecks(ctx context.Context, repo string, f, known *tracker.PullFeedback) error {
	checks, err := c.listChecks(ctx, repo, f.Head)
	if err != nil {
		return err
	}
	f.Checks = checks
	f.ChecksKnown = true
	runs := &actions{client: c, repo: repo, commit: f.Head, jobs: make(map[string]jobList)}
	var undecided error
	for i, check := range checks {
		switch {
		case check.State != tracker.CheckFailed, provider.IgnoresCheck(c.Hook, check):
		case runsOn(checks, address.RunOfJob(check.URL)):
			checks[i].Provisional = true
		case !known.AttemptOf(check).Counts():
			tolerated, err := runs.succeeded(ctx, check)
			if tolerated {
				checks[i].State = provider.CheckTolerated
			}
			if err != nil { // the caller stores the checks anyway, and reads them again
				checks[i].Provisional = true
				undecided = err
			}
		}
	}
	provider.FailureReader{
		Hook: c.Hook,
		Base: func() ([]tracker.Check, error) { return c.listChecks(ctx, repo, f.BaseCommit) },
		Log:  func(i int) string { return runs.log(ctx, checks[i]) },
	}.Complete(f, known)
	return undecided
}

// runsOn reports whether a job of a workflow run is pending. run is "" for a status of another system.
func runsOn(checks []tracker.Check, run string) bool {
	return run != "" && slices.ContainsFunc(checks, func(c tracker.Check) bool { return c.State == tracker.CheckPending && address.RunOfJob(c.URL) == run })
}

func (c *client) check(s commitStatus) tracker.Check {
	out := tracker.Check{Name: s.Context, State: tracker.CheckPassed, Summary: redact.Secrets(s.Description, c.Token), FinishedAt: s.UpdatedAt.UTC()}
	out.URL = address.Absolute(c.Hook.ServerURL(), s.URL)
	ownName := s.Context
	if address.RunOfJob(s.URL) != "" {
		out.Workflow, _, _ = strings.Cut(s.Context, " / ")
		ownName = "" // a job that is called "review" still ends by itself
	}
	switch s.State {
	case statusPending:
		out.State = tracker.CheckPending
		out.Waits = checktext.WaitsForPerson(ownName, s.Description)
	case "failure", "error":
		out.State = tracker.CheckCancelled
		if address.RunOfJob(s.URL) == "" || !canceled.MatchString(s.Description) {
			out.State = tracker.CheckFailed
		}
	}
	return out
}

// logEnd asks for more than is kept, so that a secret at the cut is still recognized.
func (c *client) logEnd(ctx context.Context, path string) string {
	req, err := c.request(ctx, http.MethodGet, path, nil)
	if err != nil {
		return ""
	}
	req.Header.Set("Range", fmt.Sprintf("bytes=-%d", 8*tracker.CheckLogMaxBytes))
	resp, err := c.Do(req, nil)
	if err != nil {
		return ""
	}
	text := string(resp.Body)
	if part := resp.Header.Get("Content-Range"); part != "" && !strings.HasPrefix(part, "bytes 0-") {
		_, text, _ = strings.Cut(text, "\n") // it may begin with a part of a secret
	}
	return redact.Secrets(logTime.ReplaceAllString(text, ""), c.Token)
}
