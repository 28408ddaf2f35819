package ship

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOneSentenceSaysWhatTriggerdIs(t *testing.T) {
	t.Parallel()
	const sentence = "triggerd lets the users of your application attach durable triggers to their boards."
	for _, file := range []string{
		"README.md", "docs/README.md", "internal/cli/cli.go", ".goreleaser.yaml", chart + "/Chart.yaml",
	} {
		assert.Contains(t, read(t, file), sentence, file)
	}
	assert.Contains(t, read(t, "internal/web/templates/shared/coach.html"), `{{define "purpose"}}`+sentence)
	assert.Contains(t, read(t, "internal/web/templates/start.html"), `{{template "purpose"}}`)
}
