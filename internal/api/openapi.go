package api

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// OpenAPIYAML returns the OpenAPI document (3.1) of the API.
func (a *API) OpenAPIYAML() ([]byte, error) {
	doc, err := published().YAML()
	if err != nil {
		return nil, err
	}
	return append([]byte("# Written by `make docs` from the operations of internal/api.\n"), doc...), nil
}

// published returns the document for clients. It is a new one, because the schemas that validate
// requests must not change.
func published() *huma.OpenAPI {
	doc := New(Params{}).document()
	for _, item := range doc.Paths {
		for _, op := range operationsOf(item) {
			if op.RequestBody != nil {
				makeStatusOptional(doc.Components.Schemas, op.RequestBody)
			}
		}
	}
	describeBotProtocol(doc)
	return doc
}

// describe adds tags, roles and descriptions to the OpenAPI document. Call it once, after
// all operations are registered.
func describe(api *huma.OpenAPI) {
	api.Info.Title = "triggerd"
	api.Info.Description = "Durable board triggers. In paths and fields, a trigger is a `subscription`, and an `effect` is a launch, a projection or a write to GitHub. docs/reference/api.md describes what all operations have in common: strict input, errors, lists, revisions and idempotency keys."
	tags := make(map[string]bool)
	for path, item := range api.Paths {
		for _, op := range operationsOf(item) {
			tag := tagOf(path)
			op.Tags, tags[tag] = []string{tag}, true
			if op.Extensions == nil {
				op.Extensions = make(map[string]any)
			}
			op.Extensions["x-roles"] = rolesOf(op)
			if r := op.Responses["default"]; r != nil {
				r.Description = "An error (RFC 9457), with the invalid fields. docs/reference/api.md lists the status codes."
			}
		}
	}
	for _, tag := range slices.Sorted(maps.Keys(tags)) {
		api.Tags = append(api.Tags, &huma.Tag{Name: tag})
	}
}

// makeStatusOptional gives the request of a resource its own schema, because generated clients would demand the
// read-only status. Responses keep the guarantee of that field.
func makeStatusOptional(schemas huma.Registry, body *huma.RequestBody) {
	for _, media := range body.Content {
		resource := resolve(schemas, media.Schema)
		if resource == nil || !slices.Contains(resource.Required, "status") || !resource.Properties["status"].ReadOnly {
			continue
		}
		input := *resource
		input.Required = slices.DeleteFunc(slices.Clone(resource.Required), func(name string) bool { return name == "status" })
		ref := media.Schema.Ref + "Request"
		schemas.Map()[ref[strings.LastIndex(ref, "/")+1:]] = &input
		media.Schema = &huma.Schema{Ref: ref}
	}
}

// tagOf returns the tag of a path: the segment after the tenant, or else the first.
func tagOf(path string) string {
	path = strings.TrimPrefix(path, "/v1/")
	if rest, ok := strings.CutPrefix(path, "tenants/{tenant}/"); ok {
		path = rest
	}
	tag, _, _ := strings.Cut(path, "/")
	if tag == "pause" {
		return "pauses"
	}
	return tag
}

// rolesOf returns the roles that may call an operation.
func rolesOf(op *huma.Operation) []trigger.Role {
	out := []trigger.Role{trigger.RoleAdmin}
	if op.Metadata["admins"] == true {
		return out
	}
	out = append(out, trigger.RoleEditor)
	if op.Metadata["manages_tokens"] == true {
		return out
	}
	if forMembers(op) {
		out = append(out, trigger.RoleMember)
	}
	if mayRead(op, op.Method) && op.Metadata["not_for_viewers"] == nil {
		out = append(out, trigger.RoleViewer)
	}
	if op.Metadata["bot"] != nil || op.Metadata["everyone"] == true {
		out = append(out, trigger.RoleBot)
	}
	return out
}

// serveDocs serves the OpenAPI document, which needs no token. The document is generated
// at the first request, since a command that uses the API in its own process never needs
// it.
func (a *API) serveDocs() {
	content := sync.OnceValues(a.OpenAPIYAML)
	a.mux.HandleFunc("GET /openapi.yaml", func(w http.ResponseWriter, _ *http.Request) {
		doc, err := content()
		if err != nil {
			panic(err) // a mistake in the operations, which a test finds
		}
		w.Header().Set("Content-Type", "application/yaml")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		_, _ = w.Write(doc)
	})
}

const (
	// Limits of texts whose field has none, in characters. A text with line breaks may be
	// longer.
	textMaxDefault  = 1000
	linesMaxDefault = 64 << 10
	valueMaxDefault = 4096 // in a map
	// Limits of lists and maps whose field has none.
	itemsMaxDefault      = 1000
	propertiesMaxDefault = 100
)

// addLimits adds a default limit to each text, list and map in requests that has none.
// Call it once, after all operations are registered.
func addLimits(api *huma.OpenAPI) {
	t := limiter{api.Components.Schemas, make(map[*huma.Schema]bool)}
	for _, item := range api.Paths {
		for _, op := range operationsOf(item) {
			for _, p := range op.Parameters {
				t.schema(p.Schema)
			}
			if op.RequestBody == nil {
				continue
			}
			for _, media := range op.RequestBody.Content {
				t.schema(media.Schema)
			}
		}
	}
	for s, changed := range t.seen {
		if changed {
			s.PrecomputeMessages() // compiles the pattern again
		}
	}
}

// operationsOf returns the operations of a path.
func operationsOf(item *huma.PathItem) []*huma.Operation {
	all := []*huma.Operation{item.Get, item.Put, item.Post, item.Delete, item.Patch, item.Head, item.Options, item.Trace}
	return slices.DeleteFunc(all, func(o *huma.Operation) bool { return o == nil })
}

type limiter struct {
	schemas huma.Registry
	seen    map[*huma.Schema]bool // true if it got a limit
}

func (t limiter) schema(s *huma.Schema) {
	if s = resolve(t.schemas, s); s == nil {
		return
	}
	if _, ok := t.seen[s]; ok {
		return
	}
	t.seen[s] = false
	bound := func(have **int, to int) {
		if *have == nil {
			*have, t.seen[s] = &to, true
		}
	}
	switch s.Type {
	case huma.TypeString:
		switch {
		case len(s.Enum) > 0:
		case s.Format == multiline:
			bound(&s.MaxLength, linesMaxDefault)
		default:
			bound(&s.MaxLength, textMaxDefault)
		}
	case huma.TypeArray:
		bound(&s.MaxItems, itemsMaxDefault)
		t.schema(s.Items)
	case huma.TypeObject:
		for _, p := range s.Properties {
			t.schema(p)
		}
		if rest, ok := s.AdditionalProperties.(*huma.Schema); ok {
			bound(&s.MaxProperties, propertiesMaxDefault)
			if rest.Type == huma.TypeString && rest.Format == "" { // as the texts that are sent to a bot
				rest.Format = multiline
				if rest.MaxLength == nil {
					rest.MaxLength = new(valueMaxDefault)
				}
				t.seen[rest] = true
				return
			}
			t.schema(rest)
		}
	}
}
