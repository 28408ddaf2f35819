package launch

import (
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFurtherStatusesCountLike2xx(t *testing.T) {
	t.Parallel()
	send := func(status int, judge trigger.Judge) (trigger.Launched, error) {
		bot := serve(t, func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, "/launch", r.URL.Path, "no redirect is followed")
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, `{"run_id":"7"}`)
		})
		r := request(bot.URL)
		r.Bot.Answer.Statuses = &[]int{302, 409}
		r.Bot.ToStored()
		r.Judge = judge
		return newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
	}
	for _, status := range []int{200, 302, 409} {
		run, err := send(status, nil)
		require.NoError(t, err)
		require.Equal(t, "7", run.RunID)

		_, err = send(status, func(int, []byte) (bool, trigger.Launched, error) { return false, trigger.Launched{}, nil })
		require.ErrorContains(t, err, "answer.accepted is false")

		_, err = send(status, func(int, []byte) (bool, trigger.Launched, error) {
			return false, trigger.Launched{}, errors.New("unreadable")
		})
		require.False(t, launchError(t, err).Definite, "the bot may have accepted the launch")
	}
	_, err := send(http.StatusNotFound, nil)
	require.True(t, launchError(t, err).Permanent)
	_, err = send(http.StatusSeeOther, nil)
	require.ErrorContains(t, err, "add 303 to answer.statuses")
	require.Regexp(t, `^redirects to a path on http://127.0.0.1:\d+$`, launchError(t, err).Said)
}
