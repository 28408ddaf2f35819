package api

import (
	"context"
	"net/http"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/manage/config"
)

// route is an operation whose schemas are not built yet.
type route struct {
	pattern  string // of http.ServeMux
	register func(huma.API)
}

// routeTable lists the operations of the API.
type routeTable []route

type handlerFunc[I, O any] = func(context.Context, *I) (*O, error)

func onGet[I, O any](table *routeTable, path string, handler handlerFunc[I, O], options ...func(*huma.Operation)) {
	addRoute(table, http.MethodGet, path, handler, options)
}

func onPost[I, O any](table *routeTable, path string, handler handlerFunc[I, O], options ...func(*huma.Operation)) {
	addRoute(table, http.MethodPost, path, handler, options)
}

func onPut[I, O any](table *routeTable, path string, handler handlerFunc[I, O], options ...func(*huma.Operation)) {
	addRoute(table, http.MethodPut, path, handler, options)
}

func onPatch[I, O any](table *routeTable, path string, handler handlerFunc[I, O], options ...func(*huma.Operation)) {
	addRoute(table, http.MethodPatch, path, handler, options)
}

func onDelete[I, O any](table *routeTable, path string, handler handlerFunc[I, O], options ...func(*huma.Operation)) {
	addRoute(table, http.MethodDelete, path, handler, options)
}

func addRoute[I, O any](table *routeTable, method, path string, handler handlerFunc[I, O], options []func(*huma.Operation)) {
	register := func(api huma.API) {
		op := huma.Operation{Method: method, Path: path}
		for _, option := range options {
			option(&op)
		}
		huma.Register(api, op, handler)
	}
	*table = append(*table, route{pattern: method + " " + path, register: register})
}

func (a *API) routeTable() (table routeTable) {
	a.register(&table)
	return table
}

// serveOperations adds each operation to the mux. An operation builds its schemas at its first request, because the
// reflection for all operations takes longer than most commands do. It shares no schema, so requests need no lock.
func (a *API) serveOperations() {
	for _, r := range a.routeTable() {
		handler := sync.OnceValue(func() http.Handler {
			var only singleRoute
			a.build(&only, r)
			return only.HandlerFunc
		})
		a.mux.HandleFunc(r.pattern, func(w http.ResponseWriter, request *http.Request) { handler().ServeHTTP(w, request) })
	}
}

// singleRoute is the mux of one operation, whose requests are already routed.
type singleRoute struct{ http.HandlerFunc }

// HandleFunc implements humago.Mux.
func (s *singleRoute) HandleFunc(_ string, handler func(http.ResponseWriter, *http.Request)) {
	s.HandlerFunc = handler
}

// document returns a new OpenAPI document of all operations, with the schemas that validate requests.
func (a *API) document() *huma.OpenAPI {
	doc := a.build(http.NewServeMux(), a.routeTable()...)
	describe(doc)
	return doc
}

// build builds the schemas of some operations, adds their handlers to the mux, and returns their document.
func (a *API) build(mux humago.Mux, routes ...route) *huma.OpenAPI {
	conf := huma.DefaultConfig("triggerd", "1")
	conf.Components.Schemas = config.NewSchemas("#/components/schemas/")
	// huma's default reference page loads scripts from another server.
	conf.DocsPath, conf.OpenAPIPath, conf.SchemasPath = "", "", ""
	conf.CreateHooks = nil // they add a $schema link to every response
	conf.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"token": {Type: "http", Scheme: "bearer"}}
	conf.Security = []map[string][]string{{"token": {}}}
	conf.Transformers = append(conf.Transformers, a.explainUnavailable)
	format := huma.Format{Marshal: marshalResponse, Unmarshal: huma.DefaultJSONFormat.Unmarshal}
	conf.Formats = map[string]huma.Format{"application/json": format, "json": format}
	api := humago.New(mux, conf)
	api.UseMiddleware(a.admit(api), a.traced, a.limitCalls(api, true), a.validate(api), a.limitCalls(api, false), a.withBoardOnlyReport(api), a.idempotent(api), a.audited(api), a.cardNames(api))
	api.UseMiddleware(a.guardMembers(api))
	for _, r := range routes {
		r.register(api)
	}
	addLimits(api.OpenAPI())
	return api.OpenAPI()
}
