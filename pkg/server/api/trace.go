package api

import (
	"cmp"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/service/httpcall"
)

// traced is the middleware that traces calls of the API.
func (a *API) traced(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	op := ctx.Operation()
	inner, end := httpcall.Trace(r.WithContext(ctx.Context()), a.Tracer, ctx.Method(), op.Path)
	defer func() { end(cmp.Or(ctx.Status(), http.StatusOK)) }()
	next(huma.WithContext(ctx, inner))
}
