// Package httpcall has what the API and the webhook handler share: the format of responses, and the
// tracing of calls.
package httpcall

import (
	"encoding/json"
	"net/http"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// NotFound is the detail of every 404, so that callers can't learn whether something exists in another
// tenant.
const NotFound = "not found"

// RetryAfter is the Retry-After header, in seconds, if the store does not respond.
const RetryAfter = "5"

// problem is the JSON form of api.Problem.
type problem struct {
	Title  string         `json:"title"`
	Status int            `json:"status"`
	Detail string         `json:"detail,omitempty"`
	Errors []problemField `json:"errors,omitempty"`
	Code   string         `json:"code,omitempty"`
}

type problemField struct {
	Field   string `json:"field"`
	Message string `json:"message"`
	Code    string `json:"code,omitempty"`
}

// WriteProblem writes an error response (RFC 9457).
func WriteProblem(w http.ResponseWriter, status int, detail string, fields ...*tracker.FieldError) {
	p := problem{Status: status, Detail: detail}
	for _, f := range fields {
		p.Errors = append(p.Errors, problemField{Field: f.Field, Message: f.Want, Code: f.Code})
	}
	p.write(w)
}

// WriteOverloaded rejects a request for which the replica has no capacity, and which has changed nothing.
func WriteOverloaded(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "2")
	problem{Status: http.StatusServiceUnavailable, Detail: "the server is overloaded, and nothing was changed", Code: "overloaded"}.write(w)
}

func (p problem) write(w http.ResponseWriter) {
	p.Title = http.StatusText(p.Status)
	w.Header().Set("Content-Type", "application/problem+json")
	if p.Status == http.StatusServiceUnavailable && w.Header().Get("Retry-After") == "" {
		w.Header().Set("Retry-After", RetryAfter)
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p)
}

// WriteJSON writes v as the response.
func WriteJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}
