package project

import (
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/triggerd/triggerd/internal/text/nesting"
)

// registryKeys are the settings of uv, Poetry, Cargo and Bun that name a registry.
var registryKeys = []string{"url", "registry", "index", "index-url", "extra-index-url"}

// table is a TOML table whose presence matters, but not its content.
type table = *struct{}

// readTOML decodes a file of the checkout, and tells the user if it is invalid.
func readTOML[T any](s *survey, name string) (content T) {
	if err := decodeTOML(s.read(name), &content); err != nil {
		s.noteInvalid(name, err)
	}
	return content
}

func decodeTOML[T any](text string, into *T) error {
	if err := nesting.CheckTOML([]byte(text)); err != nil {
		return err
	}
	return toml.Unmarshal([]byte(text), into)
}

// tomlURLs returns the registries that a file names at any depth.
func tomlURLs(text string) []string {
	var document map[string]any
	_ = decodeTOML(text, &document) // its package manager reports an invalid one
	return registriesIn("", document)
}

func registriesIn(key string, value any) (urls []string) {
	switch value := value.(type) {
	case string:
		if address := strings.TrimPrefix(value, "sparse+"); slices.Contains(registryKeys, key) && strings.HasPrefix(address, "http") {
			return []string{address}
		}
	case []any:
		for _, item := range value {
			urls = append(urls, registriesIn(key, item)...)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			urls = append(urls, registriesIn(key, value[key])...)
		}
	}
	return urls
}
