package githubtest

import (
	"encoding/base64"
	"fmt"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/validator"
)

// query is a request to the GraphQL API, which fits GitHub's schema.
type query struct {
	*ast.OperationDefinition
	variables map[string]any
	errors    []object
	timelines int  // how many it has resolved
	public    bool // the object that is being resolved belongs to a public repository
}

// documents has the queries that fit GitHub's schema, by their text: the same few come again and again.
var documents sync.Map

// parseQuery compares a request to the GraphQL API with GitHub's schema.
func (c *call) parseQuery() error {
	text, _ := c.Body["query"].(string)
	known, ok := documents.Load(text)
	if !ok {
		parsed, errs := gqlparser.LoadQueryWithRules(graphQLSchema(), text, nil)
		if len(errs) > 0 {
			return errs
		}
		known, _ = documents.LoadOrStore(text, parsed)
	}
	doc := known.(*ast.QueryDocument)
	name, _ := c.Body["operationName"].(string)
	operation := doc.Operations.ForName(name)
	if operation == nil {
		return fmt.Errorf("there is no operation %q", name)
	}
	given, _ := c.Body["variables"].(object)
	for name := range given {
		if operation.VariableDefinitions.ForName(name) == nil {
			return fmt.Errorf("the variable %s is not declared", name)
		}
	}
	variables, err := validator.VariableValues(graphQLSchema(), operation, given)
	c.query = &query{OperationDefinition: operation, variables: variables}
	return err
}

// graphQLPrice returns the price of a query: a point for a hundred requests that it would take with
// 100 entries each.
func (c *call) graphQLPrice() (cost, points int, content bool) {
	var requests func(set ast.SelectionSet, times float64) float64
	requests = func(set ast.SelectionSet, times float64) (sum float64) {
		for _, s := range set {
			switch s := s.(type) {
			case *ast.Field:
				args, inner := s.ArgumentMap(c.query.variables), times
				for _, name := range []string{"first", "last"} {
					if n, has := args[name]; has && n != nil {
						sum += times
						inner = times * toFloat(n)
					}
				}
				if ids, ok := args["ids"].([]any); ok {
					inner = times * float64(len(ids))
				}
				sum += requests(s.SelectionSet, inner)
			case *ast.InlineFragment:
				sum += requests(s.SelectionSet, times)
			case *ast.FragmentSpread:
				sum += requests(s.Definition.SelectionSet, times)
			}
		}
		return sum
	}
	cost = max(1, int(math.Round(requests(c.query.SelectionSet, 1)/100)))
	if c.query.Operation == ast.Mutation {
		return cost, 5, false
	}
	return cost, 1, false
}

func toFloat(n any) float64 {
	f, _ := strconv.ParseFloat(fmt.Sprint(n), 64)
	return f
}

// lostName returns the name for LoseAnswer.
func (c *call) lostName() string {
	if c.query != nil && c.query.Operation == ast.Mutation {
		return c.query.SelectionSet[0].(*ast.Field).Name
	}
	return c.Operation
}

// graphQL answers a query or carries out a mutation.
func (c *call) graphQL() Answer {
	if errs := c.scopeErrors(c.query.SelectionSet); errs != nil {
		return ok(object{"errors": errs})
	}
	text, _ := c.Body["query"].(string)
	if c.gh.noStatusEvents && (strings.Contains(text, StatusChanged) || strings.Contains(text, "PROJECT_V2_ITEM_STATUS_CHANGED_EVENT")) {
		return ok(object{"errors": []object{{"extensions": object{"code": "undefinedType"}, "message": "No such type " + StatusChanged}}})
	}
	if c.gh.noDependencies && strings.Contains(text, "blockedBy") {
		return ok(object{"errors": []object{{"extensions": object{"code": "undefinedField"}, "message": "Field 'blockedBy' doesn't exist on type 'Issue'"}}})
	}
	root := node{"Query", c.queries()}
	if c.query.Operation == ast.Mutation {
		root = node{"Mutation", c.mutations()}
	}
	body := object{}
	data, whole := c.object(graphQLSchema().Types[root.kind], c.query.SelectionSet, root, nil)
	if body["data"] = data; !whole {
		body["data"] = nil
	}
	if len(c.query.errors) > 0 {
		body["errors"] = c.query.errors
	}
	return Answer{Status: http.StatusOK, Body: body}
}

// node is an object of the GraphQL API. A field can be a func(args) any.
type node struct {
	kind   string // its type, where the schema allows several
	fields object
}

// failure is the value of a field that can't be read.
type failure struct{ kind, message string }

func notFound(what, key, value string) failure {
	return failure{"NOT_FOUND", fmt.Sprintf("Could not resolve to %s with the %s '%s'.", what, key, value)}
}

// missing is null where the schema does not allow it, but GitHub answers so all the same.
type missing struct{}

// args are the arguments of a field.
type args struct {
	values map[string]any
	known  map[string]bool
}

// get returns an argument, or nil.
func (a args) get(name string) any {
	a.known[name] = true
	return a.values[name]
}

func (a args) text(name string) string {
	text, _ := a.get(name).(string)
	return text
}

func (a args) number(name string) int { return int(toFloat(a.get(name))) }

// object returns the fields that a query wants. It is not whole if the schema does not allow what is
// missing.
func (c *call) object(definition *ast.Definition, set ast.SelectionSet, n node, path []any) (out object, whole bool) {
	out = object{}
	for _, f := range c.wanted(definition, set) {
		if f.Name == "__typename" {
			out[f.Alias] = definition.Name
			continue
		}
		v, has := n.fields[f.Name]
		if !has {
			c.gh.t.Errorf("githubtest: the field %s.%s is not there yet", definition.Name, f.Name)
		}
		at := append(slices.Clone(path), f.Alias)
		if !c.mayRead(f, c.query.public) {
			v = c.unseen(f.Name)
		}
		if compute, ok := v.(func(args) any); ok {
			a := args{f.ArgumentMap(c.query.variables), map[string]bool{}}
			v = compute(a)
			for _, given := range f.Arguments {
				if !a.known[given.Name] {
					c.gh.t.Errorf("githubtest: the argument %s of %s.%s is not there yet", given.Name, definition.Name, f.Name)
				}
			}
		}
		if out[f.Alias], whole = c.value(f.Definition.Type, f.SelectionSet, v, at); !whole {
			return nil, false
		}
	}
	return out, true
}

// wanted returns the fields that a query wants of an object.
func (c *call) wanted(definition *ast.Definition, set ast.SelectionSet) (fields []*ast.Field) {
	is := func(kind string) bool {
		return kind == "" || slices.ContainsFunc(graphQLSchema().GetPossibleTypes(graphQLSchema().Types[kind]),
			func(possible *ast.Definition) bool { return possible.Name == definition.Name })
	}
	for _, s := range set {
		var directives ast.DirectiveList
		var inner ast.SelectionSet
		switch s := s.(type) {
		case *ast.Field:
			directives = s.Directives
		case *ast.InlineFragment:
			if directives = s.Directives; is(s.TypeCondition) {
				inner = s.SelectionSet
			}
		case *ast.FragmentSpread:
			if directives = s.Directives; is(s.Definition.TypeCondition) {
				inner = s.Definition.SelectionSet
			}
		}
		if d := directives.ForName("include"); d != nil && d.ArgumentMap(c.query.variables)["if"] == false {
			continue
		}
		if d := directives.ForName("skip"); d != nil && d.ArgumentMap(c.query.variables)["if"] == true {
			continue
		}
		if f, ok := s.(*ast.Field); ok {
			fields = append(fields, f)
		}
		fields = append(fields, c.wanted(definition, inner)...)
	}
	return fields
}

// value returns a value as the schema wants it.
func (c *call) value(typ *ast.Type, set ast.SelectionSet, v any, path []any) (out any, whole bool) {
	if _, ok := v.(missing); ok {
		return nil, true
	}
	if f, ok := v.(failure); ok {
		c.query.errors = append(c.query.errors, object{"type": f.kind, "path": path, "message": f.message})
		return nil, !typ.NonNull
	}
	if v == nil || reflect.ValueOf(v).Kind() == reflect.Pointer && reflect.ValueOf(v).IsNil() {
		if typ.NonNull {
			c.gh.t.Errorf("githubtest: %v must not be null", path)
		}
		return nil, !typ.NonNull
	}
	if typ.Elem != nil {
		list := reflect.ValueOf(v)
		items := make([]any, list.Len())
		for i := range items {
			if items[i], whole = c.value(typ.Elem, set, list.Index(i).Interface(), append(slices.Clone(path), i)); !whole {
				return nil, !typ.NonNull
			}
		}
		return items, true
	}
	defer func(outer bool) { c.query.public = outer }(c.query.public)
	switch v := v.(type) {
	case *Repo:
		c.query.public = !v.private
	case *Issue:
		c.query.public = !v.Repo.private
	}
	definition := graphQLSchema().Types[typ.NamedType]
	switch definition.Kind {
	case ast.Scalar, ast.Enum:
		if !fits(definition, v) {
			c.gh.t.Errorf("githubtest: %v is a %s, not %v", path, definition.Name, v)
		}
		return v, true
	case ast.Interface, ast.Union:
		n := c.node(v)
		definition = graphQLSchema().Types[n.kind]
		if !slices.Contains(graphQLSchema().GetPossibleTypes(graphQLSchema().Types[typ.NamedType]), definition) {
			c.gh.t.Errorf("githubtest: %v can't be a %s", path, n.kind)
		}
		v = n
	}
	if out, whole = c.object(definition, set, c.node(v), path); !whole {
		return nil, !typ.NonNull
	}
	return out, true
}

// fits reports whether a value is of a scalar type, or one of an enumeration.
func fits(definition *ast.Definition, v any) bool {
	if definition.Kind == ast.Enum {
		name, _ := v.(string)
		return definition.EnumValues.ForName(name) != nil
	}
	switch definition.Name {
	case "Int":
		n := reflect.ValueOf(v)
		return n.CanInt() && n.Int() == int64(int32(n.Int()))
	case "Boolean":
		_, ok := v.(bool)
		return ok
	case "DateTime":
		_, ok := v.(time.Time)
		return ok
	}
	_, ok := v.(string)
	return ok
}

// connection returns a page of a list.
func connection[T any](c *call, a args, list []T) any {
	first, last, total := a.get("first"), a.get("last"), len(list)
	if first == nil && last == nil {
		return failure{"MISSING_PAGINATION_BOUNDARIES", "You must provide a `first` or `last` value to properly paginate the connection."}
	}
	if n := max(toFloat(first), toFloat(last)); n > 100 || n < 1 {
		return failure{"EXCESSIVE_PAGINATION", "Requesting more than 100 records on the connection exceeds the `first` limit of 100 records."}
	}
	id := func(v T) string { return fmt.Sprint(c.node(v).fields["id"]) }
	from := 0
	if after := a.text("after"); after != "" {
		raw, _ := base64.StdEncoding.DecodeString(after)
		place, was, _ := strings.Cut(string(raw), " ")
		from, _ = strconv.Atoi(place)
		if from < 1 || from > total || id(list[from-1]) != was { // the list has changed
			from = 1 + max(from-1, slices.IndexFunc(list, func(v T) bool { return id(v) == was }))
		}
	}
	to := total
	if before := a.text("before"); before != "" {
		to = max(0, slices.IndexFunc(list, func(v T) bool { return id(v) == before }))
	}
	if first != nil {
		to = min(from+a.number("first"), to)
	} else {
		from = max(from, to-a.number("last"))
	}
	from = min(from, to)
	page := list[from:to]
	info := node{"PageInfo", object{"hasNextPage": to < total, "hasPreviousPage": from > 0, "endCursor": nil, "startCursor": nil}}
	if len(page) > 0 {
		info.fields["startCursor"] = id(page[0])
		info.fields["endCursor"] = base64.StdEncoding.EncodeToString([]byte(fmt.Sprintf("%d %s", to, id(page[len(page)-1]))))
	}
	return node{"", object{"nodes": page, "totalCount": total, "pageInfo": info}}
}
