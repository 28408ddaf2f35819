package main

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestThePromptNamesTheReviewOrCheck(t *testing.T) {
	t.Parallel()
	const pull = "https://github.com/octo/hello/pull/7"
	for event, want := range map[string]string{
		`{"kind":"github.check_run","notice":{"name":"lint","result":"failure","url":"https://ci.example/1","pull_request":"` + pull + `"}}`: "Event: github.check_run lint failure https://ci.example/1\n\nPull request: " + pull + "\n",
		`{"kind":"github.review","notice":{"result":"changes_requested"}}`:                                                                   "Event: github.review changes_requested\n",
	} {
		var launch trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(`{"subscription":{"name":"fix-ci"},"event":`+event+`}`), &launch))
		require.Equal(t, "# "+launch.About()+"\n\n"+want, prompt(&launch))
	}
}
