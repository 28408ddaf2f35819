package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Problem is an error response of the API (RFC 9457). It names the wrong fields and what
// they allow, but never repeats a value, which might be a secret.
type Problem struct {
	Title  string         `json:"title"`
	Status int            `json:"status"`
	Detail string         `json:"detail,omitempty"`
	Errors []ProblemField `json:"errors,omitempty"`
	Code   string         `json:"code,omitempty" doc:"overloaded: the replica has rejected the request before it changed anything, so it can be repeated after Retry-After. no_majority: too few members of the database respond. address_denied: the tracker's address is outside --bot-networks. version_gap: an earlier change of the card is missing. version_used: other content has used the change's version. tenant_deleting: the tenant is being deleted. conflict: another call has written at the same time. private_board: a board lists people without the member, whose link lacks all_boards"`

	ExpectedVersion int64 `json:"expected_version,omitempty" doc:"the next version of a keyed card, if a change had another"`
}

// ProblemField is one wrong field.
type ProblemField struct {
	Field   string `json:"field"`
	Message string `json:"message"`
	Code    string `json:"code,omitempty" doc:"not_found: the field refers to something that does not exist. address_denied: the tracker's address is outside --bot-networks"`
	// Line is the line of the field, if the request contained a file.
	Line int `json:"line,omitempty"`
}

// Error implements error.
func (p *Problem) Error() string { return p.Detail }

// GetStatus implements huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType implements huma.ContentTypeFilter.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// retryAfter is the Retry-After header, in seconds, if the store does not answer.
const retryAfter = httpcall.RetryAfter

// GetHeaders implements huma.HeadersError.
func (p *Problem) GetHeaders() http.Header {
	switch p.Status {
	case http.StatusServiceUnavailable:
		return http.Header{"Retry-After": {retryAfter}}
	case http.StatusTooManyRequests:
		return http.Header{"Retry-After": {"1"}}
	}
	return nil
}

// problemCode is a Problem's Code. It is an error, because huma passes nothing else to newProblem.
type problemCode string

func (c problemCode) Error() string { return string(c) }

const (
	codeTenantDeleting problemCode = "tenant_deleting"
	codeConflict       problemCode = "conflict"
)

// CodePrivateBoard is the Code for a member's link that opens nothing, because a board lists people without the member.
const CodePrivateBoard = "private_board"

func newProblem(status int, detail string, errs ...error) *Problem {
	p := &Problem{Title: http.StatusText(status), Status: status, Detail: detail}
	if code, ok := errors.AsType[problemCode](errors.Join(errs...)); ok {
		p.Code = string(code)
	}
	for _, f := range fieldErrors(errs) {
		p.Errors = append(p.Errors, ProblemField{Field: f.Field, Message: f.Want, Code: f.Code})
	}
	return p
}

// fieldErrors returns those of the errors that are about a field.
func fieldErrors(errs []error) (fields []*tracker.FieldError) {
	for _, err := range errs {
		var field *tracker.FieldError
		var detailer huma.ErrorDetailer
		switch {
		case errors.As(err, &field):
			fields = append(fields, field)
		case errors.As(err, &detailer):
			d := detailer.ErrorDetail()
			if decoding(d.Message) {
				d.Message = "must match the operation's schema"
			}
			e := config.FieldError(d)
			fields = append(fields, &tracker.FieldError{Field: e.Field, Want: e.Want})
		}
		// Other errors are internal, and callers must not see them.
	}
	return fields
}

// decoding reports whether a message comes from encoding/json or from a type that it
// decodes. Such messages repeat the value.
func decoding(message string) bool {
	for _, prefix := range []string{"json: ", "parsing time ", "Time.UnmarshalJSON", "invalid character ", "invalid value: "} {
		if strings.HasPrefix(message, prefix) {
			return true
		}
	}
	return false
}

func init() {
	// huma has no other way to set these than global variables.
	// huma creates every error with NewError. Its own version repeats the values.
	huma.NewError = func(status int, msg string, errs ...error) huma.StatusError {
		if status == http.StatusUnsupportedMediaType && !slices.Contains(errs, errEncoding) {
			// huma's message names the type that was sent, but not the one that is required.
			return newProblem(status, "the body must be JSON, with Content-Type: application/json")
		}
		return newProblem(status, msg, errs...)
	}
}

// WriteProblem writes an error like those of the API, for handlers outside it.
func WriteProblem(w http.ResponseWriter, status int, detail string, errs ...error) {
	httpcall.WriteProblem(w, status, detail, fieldErrors(errs)...)
}

// problems serves mux, and responds with a Problem if no route matches.
func problems(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h, pattern := mux.Handler(r)
		if pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		// The mux's own response has the status, and the methods that are allowed.
		own := httptest.NewRecorder()
		h.ServeHTTP(own, r)
		if allow := own.Header().Get("Allow"); allow != "" {
			w.Header().Set("Allow", allow)
		}
		detail := httpcall.NotFound
		if own.Code != http.StatusNotFound {
			detail = "the method is not allowed here; the header Allow lists the allowed ones"
		}
		WriteProblem(w, own.Code, detail)
	})
}

// invalid is the detail of every 422 whose Errors name the wrong fields.
const invalid = "the request is not valid"

// unavailable is the detail if the store fails.
const unavailable = "the store does not respond"

// fail returns the error response for an error of the store or the engine.
func (a *API) fail(err error) error {
	var field *tracker.FieldError
	var refused *trigger.RefusedError
	var status huma.StatusError
	var denied member.DeniedError
	switch {
	case errors.As(err, &denied):
		return huma.Error403Forbidden(denied.Error())
	case errors.As(err, &status): // it already is an error response
		return status
	case errors.Is(err, tracker.ErrPendingFull):
		a.Logger.Warn().Err(err).Msg("API: the card has too many pending events")
		return huma.Error503ServiceUnavailable(tracker.ErrPendingFull.Error() + "; retry")
	case errors.Is(err, tracker.ErrNotFound):
		return huma.Error404NotFound(httpcall.NotFound)
	case errors.As(err, &refused):
		return huma.Error409Conflict(refused.Why)
	case errors.Is(err, tracker.ErrConflict):
		return huma.Error409Conflict("it was changed concurrently: read it again and retry", codeConflict)
	case errors.As(err, &field):
		return huma.Error422UnprocessableEntity(invalid, field)
	}
	if callerLeft := errors.Is(err, context.Canceled); !callerLeft {
		a.Logger.Warn().Err(err).Msg("API: the store failed")
	}
	return huma.Error503ServiceUnavailable(unavailable)
}

// faults has the errors of several fields.
type faults []tracker.FieldError

func (f faults) Error() string { return fmt.Sprintf("%d fields are not valid", len(f)) }

// fields returns the errors, with a prefix for each field. Keys of maps are left out unless
// they look like a field, because they come from the caller.
func (f faults) fields(prefix string) []error {
	out := make([]error, len(f))
	for i := range f {
		path, _, _ := strings.Cut(f[i].Field, `["`)
		if at := strings.LastIndex(path, "."); at > 0 && !fieldForm.MatchString(strings.TrimRight(path[at+1:], "[]0123456789")) {
			path = path[:at]
		}
		out[i] = &tracker.FieldError{Field: prefix + path, Want: f[i].Want, Code: f[i].Code}
	}
	return out
}

// refuse returns the error response for invalid input, or for an error of the store.
func (a *API) refuse(err error) error {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p
	}
	if f, ok := errors.AsType[faults](err); ok {
		return huma.Error422UnprocessableEntity(invalid, f.fields("body.")...)
	}
	return a.fail(inBody(err))
}

// inBody adds the prefix "body." to the field of an error.
func inBody(err error) error {
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		return &tracker.FieldError{Field: "body." + field.Field, Want: field.Want, Code: field.Code}
	}
	return err
}

// writeError responds with an error from a middleware.
func (a *API) writeError(api huma.API, ctx huma.Context, err error) {
	if problem, ok := errors.AsType[*Problem](a.fail(err)); ok {
		for name, values := range problem.GetHeaders() {
			ctx.SetHeader(name, values[0])
		}
		_ = huma.WriteErr(api, ctx, problem.Status, problem.Detail, err)
	}
}
