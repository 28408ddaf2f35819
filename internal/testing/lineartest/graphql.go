package lineartest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/parser"
)

// Object is an entity, an input or a filter. A field that is a []Object is a connection.
type Object = map[string]any

// Failure is a GraphQL error, with the HTTP status that Linear gives it.
type Failure struct {
	Status              int
	Code, Type, Message string
}

func invalid(message string) *Failure {
	return &Failure{http.StatusOK, "INPUT_ERROR", "invalid input", message}
}

func forbidden(message string) *Failure {
	return &Failure{http.StatusBadRequest, "FORBIDDEN", "forbidden", message}
}

// request executes one document. A response has only the fields that were asked for.
type request struct {
	doc  *ast.QueryDocument
	vars Object
	// broken is set if the document selects a field that fails. No connection is nullable, so there is no data.
	broken *bool
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var data Object
	failure := s.limit.take(w.Header())
	if failure == nil {
		data, failure = s.execute(r)
	}
	body := Object{"data": data}
	if failure != nil {
		w.WriteHeader(failure.Status)
		body["errors"] = []Object{{"message": failure.Message, "extensions": Object{"code": failure.Code, "type": failure.Type}}}
	}
	_ = json.NewEncoder(w).Encode(body)
}

func (s *Server) execute(r *http.Request) (Object, *Failure) {
	var body struct {
		Query     string
		Variables Object
	}
	_ = json.NewDecoder(r.Body).Decode(&body)
	doc, err := parser.ParseQuery(&ast.Source{Input: body.Query})
	switch {
	case r.Header.Get("Authorization") != Token:
		return nil, &Failure{http.StatusUnauthorized, "AUTHENTICATION_ERROR", "authentication error", "Authentication required"}
	case err != nil || r.URL.Path != "/graphql":
		return nil, invalid("bad request")
	case s.Failure != nil:
		return nil, s.Failure
	}
	op, q := doc.Operations[0], request{doc, body.Variables, new(bool)}
	for _, v := range op.VariableDefinitions {
		if v.Type.NonNull && q.vars[v.Variable] == nil {
			s.t.Errorf("%s lacks $%s", op.Name, v.Variable)
		}
	}
	for name := range q.vars {
		if op.VariableDefinitions.ForName(name) == nil {
			s.t.Errorf("%s has no variable $%s", op.Name, name)
		}
	}
	points := q.points(op.SelectionSet)
	if s.Points += points; points > 10_000 {
		return nil, invalid("Query too complex")
	}
	field := q.fields(op.SelectionSet)[0]
	value, failure := s.resolve(op.Operation == ast.Mutation, field.Name, q.args(field))
	if failure != nil {
		return nil, failure
	}
	data := Object{field.Name: q.project(value, field)}
	if *q.broken {
		return nil, &Failure{http.StatusOK, "INTERNAL_SERVER_ERROR", "internal error", "Internal server error"}
	}
	return data, nil
}

func (q request) fields(set ast.SelectionSet) (all []*ast.Field) {
	for _, selection := range set {
		switch selection := selection.(type) {
		case *ast.Field:
			all = append(all, selection)
		case *ast.FragmentSpread:
			all = append(all, q.fields(q.doc.Fragments.ForName(selection.Name).SelectionSet)...)
		}
	}
	return all
}

// points computes the complexity by Linear's documented rule.
func (q request) points(set ast.SelectionSet) (sum float64) {
	for _, f := range q.fields(set) {
		switch first, paged := q.args(f)["first"].(float64); {
		case f.SelectionSet == nil:
			sum += 0.1
		case paged:
			sum += first * q.points(f.SelectionSet)
		default:
			sum += 1 + q.points(f.SelectionSet)
		}
	}
	return sum
}

func (q request) args(f *ast.Field) Object {
	args := Object{}
	for _, a := range f.Arguments {
		q.set(args, a.Name, a.Value)
	}
	return args
}

// set evaluates a value. An omitted variable leaves the field absent.
func (q request) set(o Object, name string, v *ast.Value) {
	if _, given := q.vars[v.Raw]; v.Kind == ast.Variable && !given {
		return
	}
	o[name], _ = v.Value(q.vars)
	if n, ok := o[name].(int64); ok {
		o[name] = float64(n)
	}
	if v.Kind == ast.ObjectValue {
		inner := Object{}
		for _, child := range v.Children {
			q.set(inner, child.Name, child.Value)
		}
		o[name] = inner
	}
}

func (q request) project(value any, f *ast.Field) any {
	if all, ok := value.([]Object); ok && f.Name == "nodes" {
		nodes := []any{}
		for _, o := range all {
			nodes = append(nodes, q.project(o, f))
		}
		return nodes
	} else if ok {
		value = page(all, q.args(f))
	}
	o, _ := value.(Object)
	switch {
	case f.SelectionSet == nil:
		return value
	case o == nil:
		return nil
	}
	out := Object{}
	for _, field := range q.fields(f.SelectionSet) {
		*q.broken = *q.broken || o["broken"] == field.Name
		out[field.Alias] = q.project(o[field.Name], field)
	}
	return out
}

// page returns a page of a connection, newest first.
func page(all []Object, args Object) Object {
	var nodes []Object
	filter, _ := args["filter"].(Object)
	skipping := args["after"] != nil
	for _, o := range slices.Backward(all) {
		if !skipping && (o["archivedAt"] == nil || args["includeArchived"] == true) && matches(o, filter) {
			nodes = append(nodes, o)
		}
		skipping = skipping && o["id"] != args["after"]
	}
	first, _ := args["first"].(float64)
	n := min(len(nodes), int(cmp.Or(first, 50)))
	info := Object{"hasNextPage": n < len(nodes)}
	if n > 0 {
		info["endCursor"] = nodes[n-1]["id"]
	}
	return Object{"nodes": nodes[:n], "pageInfo": info}
}

func matches(value any, filter Object) bool {
	o, _ := value.(Object)
	for key, want := range filter {
		list, _ := want.([]any)
		inner, _ := want.(Object)
		var ok bool
		switch key {
		case "or":
			ok = slices.ContainsFunc(list, func(f any) bool { return matches(value, f.(Object)) })
		case "some":
			ok = slices.ContainsFunc(value.([]Object), func(o Object) bool { return matches(o, inner) })
		case "null":
			ok = want == (o == nil)
		case "eq":
			ok = value == want
		case "eqIgnoreCase":
			ok = strings.EqualFold(fmt.Sprint(value), fmt.Sprint(want))
		case "in", "nin":
			ok = slices.Contains(list, value) == (key == "in")
		case "gte":
			since, err := time.Parse(time.RFC3339, fmt.Sprint(want))
			at, set := value.(time.Time)
			ok = err == nil && set && !at.Before(since)
		default:
			ok = matches(o[key], inner)
		}
		if !ok {
			return false
		}
	}
	return true
}
