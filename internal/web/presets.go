package web

import (
	"embed"
	"encoding/json"

	"go.yaml.in/yaml/v3"
)

//go:embed presets
var presets embed.FS

// preset decodes an embedded YAML file by T's JSON tags. It panics if the file is invalid.
func preset[T any](name string) (value T) {
	var tree any
	text, err := presets.ReadFile("presets/" + name)
	if err == nil {
		err = yaml.Unmarshal(text, &tree)
	}
	if err == nil {
		text, err = json.Marshal(tree)
	}
	if err == nil {
		err = json.Unmarshal(text, &value)
	}
	if err != nil {
		panic(err)
	}
	return value
}
