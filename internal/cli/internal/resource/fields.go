package resource

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// bodyTypes has the API's type for each resource.
var bodyTypes = map[*Resource]reflect.Type{
	&BoardResource: reflect.TypeFor[api.Board](), &BotResource: reflect.TypeFor[api.Bot](), &hookResource: reflect.TypeFor[api.Hook](),
	&SubscriptionResource: reflect.TypeFor[api.Subscription](), &projectionResource: reflect.TypeFor[api.Projection](),
}

// BodyOf reads the resource's fields from a file, as apply does; none if path is empty.
func (r *Resource) BodyOf(path string) (output.Item, error) {
	if path == "" {
		return output.Item{}, nil
	}
	text, err := input.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return r.ParseBody(path, text)
}

// ParseBody is BodyOf for a file that was read already.
func (r *Resource) ParseBody(path string, text []byte) (output.Item, error) {
	body := output.Item{}
	schemas := config.NewSchemas("#/")
	root, found := yamlinput.Read(text, schemas, schemas.Schema(bodyTypes[r], false, ""))
	var errs apply.Errors
	for _, e := range found {
		errs = append(errs, apply.Error{File: path, Line: e.Line, Path: e.Path, Message: e.Message})
	}
	if errs != nil {
		return nil, errs
	}
	if root == nil || root.ShortTag() == "!!null" {
		return body, nil
	}
	if err := root.Decode(&body); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return body, nil
}

// addColumnIDs gives an id to each column of a board's body that has only a name: that of the
// stored board's column with this name, or a new one. was is nil for a new board.
func addColumnIDs(body, was output.Item) {
	stored := &tracker.Board{BoardSpec: tracker.BoardSpec{Columns: view.ColumnsOf(was)}}
	list, _ := body["columns"].([]any)
	for _, entry := range list {
		c := output.Mapping(entry)
		if c["id"] != nil || c["name"] == nil {
			continue
		}
		if have, err := stored.FindColumn("", c.Str("name")); err == nil {
			c["id"] = have.ID
		} else {
			c["id"] = tracker.NewColumn(c.Str("name"), append(view.ColumnsOf(body), stored.Columns...)).ID
		}
	}
}

// SetFields sets the fields of a resource that flags were given for. The tag `field` of a flag names
// its field, such as on.kinds. flags is a pointer to a struct.
func SetFields(body output.Item, flags any) {
	v := reflect.ValueOf(flags).Elem()
	for i := range v.NumField() {
		path := v.Type().Field(i).Tag.Get("field")
		if path == "" || v.Field(i).IsZero() {
			continue
		}
		value := v.Field(i).Interface()
		if m, ok := value.(map[string]string); ok { // an edit sets its entries one by one
			fields := make(output.Item, len(m))
			for name, text := range m {
				fields[name] = text
			}
			value = fields
		}
		if group, name, nested := strings.Cut(path, "."); nested { // those of a file stay beside it
			body.Merge(output.Item{group: output.Item{name: value}})
		} else {
			body[path] = value
		}
	}
}
