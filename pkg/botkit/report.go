package botkit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// errRefused is triggerd's own rejection of a request. Only this error is final.
	errRefused = errors.New("triggerd rejects the report")
	// errBlocked is a 4xx of something in between, such as a proxy that has no route during a restart.
	errBlocked = errors.New("a proxy rejects the report")
)

// refusals are the statuses with which triggerd rejects a request to a report URL.
var refusals = []int{http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}

// credential returns the part of a report URL that makes it a credential.
func credential(reportURL string) string {
	path, _, _ := strings.Cut(reportURL, "?")
	if !strings.Contains(path, trigger.ReportPath) {
		return ""
	}
	return path[strings.LastIndexByte(path, '/')+1:]
}

// flushNews sends the updates that wait.
func (r *Run) flushNews(ctx context.Context) error {
	r.sending.Lock()
	defer r.sending.Unlock()
	_, err := r.sendNews(ctx, r.news.take())
	return err
}

// sendNews sends updates in their order. After a temporary error the rest is queued again.
func (r *Run) sendNews(ctx context.Context, updates []update) (stop bool, err error) {
	for i, u := range updates {
		latest := r.news.last()
		report := trigger.Report{State: u.state, URL: latest.URL, Usage: latest.Usage, Work: latest.Work, KeepQuestion: u.keep}
		for _, line := range u.lines {
			report.Earlier += report.Text + "\n"
			report.Text = r.mask(line)
		}
		if u.state == trigger.RunNeedsInput {
			report.Text = u.lines[0]
		}
		stop, err = r.report(ctx, report)
		if err != nil && !errors.Is(err, errRefused) {
			r.news.putBack(updates[i:])
			break
		}
	}
	return stop, err
}

// mask returns a text on one line, without secrets.
func (r *Run) mask(text string) string {
	return redact.OneLine(redact.Secrets(redact.Terminal(text), r.textSecrets()...))
}

// maskDetail returns a question or a result as triggerd keeps it, without secrets.
func (r *Run) maskDetail(text string) string { return trigger.CleanDetail(text, r.textSecrets()...) }

// encodeReport returns the body of a report, with its whole text. json.Marshal would write six bytes for
// each < or &, and so exceed the size of a report.
func encodeReport(report trigger.Report) ([]byte, error) {
	report.Text = report.FullText()
	body, err := trigger.EncodeJSON(report)
	return []byte(body), err
}

// report sends a report once. stop is what triggerd wants. If a proxy rejects the report but lets an
// empty one pass, only the state is sent: a text must not cost the run its heartbeat or its end.
func (r *Run) report(ctx context.Context, report trigger.Report) (stop bool, err error) {
	if r.ReportURL == "" {
		return false, nil
	}
	defer func() { r.trackOutage(ctx, err) }()
	report.Text = r.maskDetail(report.Text)
	if redact.OneLine(redact.Secrets(report.URL, r.secrets...)) != report.URL { // a weak password in a file may be the repository's name
		report.URL = ""
	}
	report = report.Clean()
	bare := trigger.Report{
		State: report.State, Until: report.Until, After: report.After, ShutDown: report.ShutDown, RedBase: report.RedBase, OtherPull: report.OtherPull,
		KeepQuestion: report.KeepQuestion, KeepComments: report.KeepComments, Confirm: report.Confirm,
	}
	if stop, err = r.post(ctx, report); !errors.Is(err, errBlocked) || report == bare {
		return stop, err
	}
	if _, err := r.post(ctx, trigger.Report{}); err != nil {
		return false, err
	}
	if stop, err = r.post(ctx, report); !errors.Is(err, errBlocked) { // the proxy has just recovered
		return stop, err
	}
	return r.post(ctx, bare)
}

// trackOutage tells the run's observer if the result of a report begins or ends an outage.
func (r *Run) trackOutage(ctx context.Context, err error) {
	if r.outage == nil || ctx.Err() != nil || errors.Is(err, errRefused) || r.inOutage == (err != nil) {
		return
	}
	r.inOutage = err != nil
	r.outage(r, err)
}

func (r *Run) post(ctx context.Context, report trigger.Report) (stop bool, err error) {
	response, err := r.exchange(ctx, report)
	return err == nil && *response.Stop, err
}

// request sends a request to the report URL and returns the body of a 2xx response. Its errors don't
// contain the URL. wait is how long the server may hold the response back.
func (r *Run) request(ctx context.Context, method, contentType string, body []byte, wait time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, wait+reportTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, r.ReportURL, bytes.NewReader(body)) //nolint:gosec // triggerd, whose launches are signed or fetched, names the URL
	if err != nil {
		return nil, fmt.Errorf("%w: report_url is not a URL", errRefused)
	}
	req.Header.Set("Content-Type", contentType)
	resp, err := r.client.Do(req) //nolint:gosec // as above
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		r.client.CloseIdleConnections() // HTTP/2 would keep using a connection that a network change has broken
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, launchMaxBytes))
	switch {
	case err != nil, resp.StatusCode/100 == 2:
		return text, err
	case slices.Contains(refusals, resp.StatusCode) && resp.Header.Get("Content-Type") == "application/problem+json":
		return nil, fmt.Errorf("%w: %s %s", errRefused, resp.Status, r.mask(string(text)))
	case resp.StatusCode/100 == 4:
		return nil, fmt.Errorf("%w: %s", errBlocked, resp.Status)
	}
	after, _ := rest.RetryAfter(resp.Header, time.Now())
	return nil, &unavailableError{resp.Status, after}
}

// unavailableError is a response that asks to repeat a report.
type unavailableError struct {
	status     string
	retryAfter time.Duration
}

func (e *unavailableError) Error() string {
	return "triggerd can't accept the report now: " + e.status
}

// retryAfterMax bounds the wait that a response may ask for, so that a run does not fall silent.
const retryAfterMax = 10 * time.Second

// retryAfter returns how long the response behind an error asks to wait; 0 if it does not.
func retryAfter(err error) time.Duration {
	var after time.Duration
	if e, ok := errors.AsType[*unavailableError](err); ok {
		after = e.retryAfter
	}
	if e, ok := errors.AsType[*client.Error](err); ok {
		after = e.RetryAfter
	}
	return min(max(after, 0), retryAfterMax)
}

// retrySend calls send until it succeeds or triggerd rejects it, for at most the given time.
func retrySend(ctx context.Context, most time.Duration, send func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, BeatDefault) {
		if err := send(ctx); err == nil || errors.Is(err, errRefused) || !sleep(ctx, max(wait, retryAfter(err))) {
			return err
		}
	}
}
