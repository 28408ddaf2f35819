package main

import (
	"fmt"
	"reflect"

	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/server/config"
)

// bodyTypes has the API's type for each resource.
var bodyTypes = map[*resource]reflect.Type{
	&boardResource: reflect.TypeFor[api.Board](), &botResource: reflect.TypeFor[api.Bot](), &hookResource: reflect.TypeFor[api.Hook](),
	&subscriptionResource: reflect.TypeFor[api.Subscription](), &projectionResource: reflect.TypeFor[api.Projection](),
}

// bodyOf reads the resource's fields from a file, as apply does; none if path is empty.
func (r *resource) bodyOf(path string) (item, error) {
	body := item{}
	if path == "" {
		return body, nil
	}
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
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
