package project

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDeepFilesAreNotRead(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	lists := strings.Repeat("[", 200) + strings.Repeat("]", 200)
	for name, text := range (files{
		"package.json":        `{"a": ` + lists + "}",
		"pnpm-workspace.yaml": "a: " + lists,
		".drone.yml":          "a: " + lists,
		"Cargo.toml":          "a = " + lists,
		"pyproject.toml":      "a = " + lists,
	}) {
		checkout := files{"package.json": "{}", "web/package.json": withScripts(`"test": "jest"`)}
		checkout[name] = text
		notes := Inspect(t.Context(), checkout.write(t), false).Notes
		assert.Regexp(t, name+" could not be read.*more than 200 nested levels", strings.Join(notes, "\n"))
	}
}

func TestDeepFilesNameNoRegistry(t *testing.T) {
	t.Parallel()
	for levels, want := range map[int]int{200: 1, 201: 0} {
		assert.Len(t, tomlURLs(strings.Repeat("a.", levels-1)+"url = 'https://a.example'"), want)
		elements := strings.Repeat("<a>", levels-1) + strings.Repeat("</a>", levels-1)
		assert.Len(t, mavenURLs("<settings><mirrors><mirror><url>https://a.example</url></mirror></mirrors>"+elements+"</settings>"), want)
	}
}
