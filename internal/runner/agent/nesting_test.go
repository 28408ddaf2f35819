package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDeepSettingsAreRejected(t *testing.T) {
	t.Parallel()
	var a Agent
	a.params.Settings.Env = []string{inlineSettings + `={"model": "a/b", "x": ` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "}"}
	require.EqualError(t, a.configureOpencode(), "OPENCODE_CONFIG_CONTENT must not have more than 200 nested levels")
}
