package api

import (
	"bytes"
	"context"
	"net/http"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/service/legacy"
)

// This file connects the API to package legacy, which serves clients of version 0.1.0.

// operations returns all operations of a document.
func operations(doc *huma.OpenAPI) (all []*huma.Operation) {
	for _, item := range doc.Paths {
		all = append(all, operationsOf(item)...)
	}
	return all
}

// published returns the document for clients. It is a new one, because the schemas that validate
// requests must not change.
func published() *huma.OpenAPI {
	doc := New(Params{}).document()
	legacy.Describe(doc.Components.Schemas, operations(doc))
	for _, op := range operations(doc) {
		if op.RequestBody != nil {
			makeStatusOptional(doc.Components.Schemas, op.RequestBody)
		}
	}
	describeBotProtocol(doc)
	return doc
}

const translatorKey = "translator"

// addDeprecatedFields extends the schemas, and gives each operation its translator. Call it after the operations are registered.
func addDeprecatedFields(doc *huma.OpenAPI) {
	all := operations(doc)
	translators := legacy.Extend(doc.Components.Schemas, all)
	for _, op := range all {
		mark(op, translatorKey, translators[op.OperationID])
	}
}

func translatorOf(op *huma.Operation) *legacy.Operation {
	translator, _ := op.Metadata[translatorKey].(*legacy.Operation)
	return translator
}

// serveDeprecated adds the deprecated routes.
func (a *API) serveDeprecated() {
	doc := sync.OnceValue(published)
	a.mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		WriteJSON(w, http.StatusOK, doc())
	})
	a.mux.Handle("GET /docs", http.RedirectHandler("/openapi.yaml", http.StatusFound))
}

// acceptDeprecated is the middleware that gives handlers the current form of a request.
func (a *API) acceptDeprecated(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		translated, err := a.translate(ctx)
		if err != nil {
			a.writeError(api, ctx, err)
			return
		}
		next(translated)
	}
}

func (a *API) translate(ctx huma.Context) (huma.Context, error) {
	op := translatorOf(ctx.Operation())
	for _, p := range ctx.Operation().Parameters {
		text := ctx.Param(p.Name)
		if p.In == "query" {
			text = ctx.Query(p.Name)
		}
		name, err := op.Param(ctx.Context(), a.Store, ctx.Param("tenant"), p.In, p.Name, text)
		if err != nil {
			return nil, err
		}
		if name != text {
			ctx = paramContext{ctx, p.Name, name}
		}
	}
	body := bodyOf(ctx.Context())
	if len(body) == 0 || int64(len(body)) >= ctx.Operation().MaxBodyBytes { // huma rejects one that is too large
		return ctx, nil
	}
	r := legacy.Request{TenantID: ctx.Param("tenant"), Name: ctx.Param("name"), Body: body}
	if err := op.Translate(ctx.Context(), a.Store, &r); err != nil || bytes.Equal(r.Body, body) {
		return ctx, err
	}
	return huma.WithValue(bodyContext{ctx, bytes.NewReader(r.Body)}, renamedKey{}, r.Renamed), nil
}

type renamedKey struct{}

// addDeprecated is the transformer that adds the deprecated fields to a response.
func (a *API) addDeprecated(ctx huma.Context, _ string, body any) (any, error) {
	if problem, ok := body.(*Problem); ok {
		nameAsSent(ctx.Context(), problem)
		return body, nil
	}
	if ctx.Header(client.DeprecatedFieldsHeader) == client.OmitDeprecatedFields {
		return body, nil
	}
	return translatorOf(ctx.Operation()).Response(body)
}

// nameAsSent makes errors name the deprecated fields that the caller has used.
func nameAsSent(ctx context.Context, problem *Problem) {
	renamed, _ := ctx.Value(renamedKey{}).(map[string]string)
	for i, e := range problem.Errors {
		if name := renamed[e.Field]; name != "" {
			problem.Errors[i].Field = name
		}
	}
}
