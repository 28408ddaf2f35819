package docs

import (
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func TestEachPageAndWhatItLinksToIsEmbedded(t *testing.T) {
	t.Parallel()
	var targets []string
	for _, page := range manual.Pages(t) {
		targets = append(targets, page.Path)
		for _, link := range page.Links {
			if file, _, _ := strings.Cut(link, "#"); file != "" && !strings.Contains(file, "://") {
				targets = append(targets, path.Join(path.Dir(page.Path), file))
			}
		}
	}
	require.Contains(t, targets, "docs/examples/bot.py")
	for _, target := range targets {
		if name, inside := strings.CutPrefix(target, "docs/"); inside {
			_, err := fs.Stat(Files, name)
			assert.NoError(t, err, "add a pattern for it to Files")
		}
	}
}
