package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func init() {
	// encoding/json also accepts "Name" for the field "name", so that a field could be
	// given twice.
	huma.ValidateStrictCasing = true
}

// validate is the middleware that refuses ambiguous input and unknown parameters and
// fields (docs/reference/api.md, strict input).
func (a *API) validate(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		if errs := checkParams(ctx); len(errs) > 0 {
			_ = huma.WriteErr(api, ctx, http.StatusUnprocessableEntity, invalid, errs...)
			return
		}
		op := ctx.Operation()
		if op.RequestBody == nil {
			next(ctx)
			return
		}
		compression, err := httpcall.ParseCompression(ctx.Header("Content-Encoding"))
		if err != nil {
			ctx.SetHeader("Accept-Encoding", httpcall.AcceptEncoding)
			_ = huma.WriteErr(api, ctx, http.StatusUnsupportedMediaType, err.Error(), errEncoding)
			return
		}
		room := a.bodies.open(ctx)
		defer room.release()
		body, rest, err := room.read(compression)
		if errors.Is(err, errNoRoom) {
			a.rejectOverloaded(ctx)
			return
		}
		if err != nil && compression != "" && !errors.Is(err, os.ErrDeadlineExceeded) {
			_ = huma.WriteErr(api, ctx, http.StatusBadRequest, compression.Damaged())
			return
		}
		if err != nil {
			status := http.StatusBadRequest
			if errors.Is(err, os.ErrDeadlineExceeded) {
				status = http.StatusRequestTimeout
			}
			_ = huma.WriteErr(api, ctx, status, "the body is incomplete: the connection was lost or was too slow")
			return
		}
		if len(body) > 0 && !isJSON(ctx.Header("Content-Type")) {
			_ = huma.WriteErr(api, ctx, http.StatusUnsupportedMediaType, "")
			return
		}
		if rest == nil && len(body) > 0 {
			var schema *huma.Schema
			if media := op.RequestBody.Content["application/json"]; media != nil {
				schema = media.Schema
			}
			values, errs := checkJSON(body, api.OpenAPI().Components.Schemas, schema)
			if slices.Contains(errs, errJSON) {
				_ = huma.WriteErr(api, ctx, http.StatusBadRequest, "the body is not valid JSON", errs...)
				return
			}
			if len(errs) > 0 {
				_ = huma.WriteErr(api, ctx, http.StatusUnprocessableEntity, invalid, errs...)
				return
			}
			if !room.fitValues(values) {
				a.rejectOverloaded(ctx)
				return
			}
		}
		// huma reads the body again. If it is too large, huma finds that out from rest.
		readers := []io.Reader{bytes.NewReader(body)}
		if rest != nil {
			readers = append(readers, rest)
		}
		next(huma.WithValue(bodyContext{ctx, io.MultiReader(readers...)}, bodyKey{}, body))
	}
}

// errEncoding marks a response about the Content-Encoding, as opposed to the Content-Type.
var errEncoding = errors.New("unsupported content encoding")

type bodyKey struct{}

// bodyOf returns the body of the call.
func bodyOf(ctx context.Context) []byte {
	body, _ := ctx.Value(bodyKey{}).([]byte)
	return body
}

// humaContext is huma.Context under another name. As an embedded field, Context would hide
// the method of that name.
type humaContext huma.Context

// bodyContext is a call whose body was read and can be read again.
type bodyContext struct {
	humaContext
	body io.Reader
}

func (c bodyContext) BodyReader() io.Reader { return c.body }

// SetReadDeadline does nothing. huma would set a deadline for the body, which was read already, and
// net/http cancels a call when a deadline of its connection passes.
func (c bodyContext) SetReadDeadline(time.Time) error { return nil }

// Unwrap returns the original call. humago.Unwrap needs it.
func (c bodyContext) Unwrap() huma.Context { return c.humaContext }

// isJSON reports whether a content type is accepted. A missing one is, and means JSON. One
// that can't be parsed is left to huma, which refuses most. huma alone would also accept
// types such as "json".
func isJSON(contentType string) bool {
	if contentType == "" {
		return true
	}
	media, _, err := mime.ParseMediaType(contentType)
	return err != nil || media == "application/json" || strings.HasSuffix(media, "+json")
}

// checkParams returns an error for each parameter or header that is unknown, given twice,
// or has control characters.
func checkParams(ctx huma.Context) (errs []error) {
	op := ctx.Operation()
	u := ctx.URL()
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return []error{tracker.Fieldf("query", "must be percent-encoded parameters, separated by &")}
	}
	known := make(map[string]bool)
	for _, p := range op.Parameters {
		where := p.In + "." + p.Name
		var values []string
		switch p.In {
		case "path":
			values = []string{ctx.Param(p.Name)}
		case "header":
			values = headers(ctx, p.Name)
			switch {
			case len(values) > 1:
				errs = append(errs, tracker.Fieldf(where, "is given twice"))
			case len(values) == 1 && values[0] == "":
				// An empty If-Match would otherwise count as none, and the edit would go through
				// without the condition.
				errs = append(errs, tracker.Fieldf(where, "must not be empty"))
			}
		case "query":
			known[p.Name] = true
			values = query[p.Name]
			if len(values) > 1 && (p.Schema == nil || p.Schema.Type != huma.TypeArray) {
				errs = append(errs, tracker.Fieldf(where, "is given twice"))
			}
		}
		for _, v := range values {
			if fault := textFault(v, nil, p.Schema != nil && p.Schema.Format == multiline); fault != "" {
				errs = append(errs, tracker.Fieldf(where, "%s", fault))
				break
			}
		}
	}
	for name := range query {
		if known[name] {
			continue
		}
		where := "query"
		if fieldForm.MatchString(name) {
			where += "." + name
		}
		errs = append(errs, tracker.Fieldf(where, "is not a parameter of this operation"))
	}
	return errs
}

// headers returns all values of a header. ctx.Header returns only the first.
func headers(ctx huma.Context, name string) (values []string) {
	ctx.EachHeader(func(have, value string) {
		if strings.EqualFold(have, name) {
			values = append(values, value)
		}
	})
	return values
}
