package manycards

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

func TestForecast_TheManualsExample(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/plan.md")
	require.NoError(t, err)
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 112))
		for n := range 12 {
			w.call(http.MethodPost, "cards/"+url.PathEscape(fmt.Sprint("octo/hello#", n+1))+"/labels", map[string][]string{"add": {"pinned"}})
		}
		w.apply(`
bots: [{name: deployer, kind: pull}]
triggers: [{name: deploy, on: {board: team, to: done}, bot: deployer}]`)
		var result apply.Result
		require.NoError(t, json.Unmarshal([]byte(w.call(http.MethodPost, "apply", api.ApplyBody{File: `
triggers:
  - name: sweep
    on: {board: team, schedule: "0 9 * * 2"}
    if: {labels_none: [pinned]}
    do: {move: done, comment: Closing.}`})), &result))
		forecast := result.Changes[len(result.Changes)-1].Forecast
		want := "~ trigger sweep\n    " + strings.Join(forecast, "\n    ") + "\n```"
		_, printed, _ := strings.Cut(string(manual), "~ trigger sweep")
		require.True(t, strings.HasPrefix("~ trigger sweep"+printed, want), want)
	})
}
