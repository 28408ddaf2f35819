package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/coder/acp-go-sdk"
	"github.com/stretchr/testify/require"
)

func TestAGrantedEditCoversNoEarlierChange(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "Jenkinsfile")
	edit := toolCall{content: []acp.ToolCallContent{acp.ToolDiffContent(path, "go 2", "go 1")}}
	published := []string{Digest("go 1\ntest\n")}

	require.NoError(t, os.WriteFile(path, []byte("go 1\ntest\n"), 0o600))
	require.True(t, edit.grants(dir).Cover("Jenkinsfile", Digest("go 2\ntest\n"), published))

	require.NoError(t, os.WriteFile(path, []byte("go 1\ndeploy\n"), 0o600)) // by a command
	require.False(t, edit.grants(dir).Cover("Jenkinsfile", Digest("go 2\ndeploy\n"), published))
}
