package apply

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func botWithAnswer(answer string) string {
	return "bots: [{name: desk, url: 'https://desk.example/', body: text, answer: {" + answer + "}}]"
}

func TestAnswerStatusesAreStoredUnderTheirOwnKind(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, botWithAnswer("statuses: [302, 409]"))
	require.Equal(t, Unchanged, line(t, b.mustApply(t, botWithAnswer("statuses: [302, 409]")), "bot", "desk").Action)
	bot, err := b.Bots().Get(t.Context(), "home", "desk")
	require.NoError(t, err)
	require.Equal(t, []int{302, 409}, bot.Answer.FurtherStatuses())
	require.EqualValues(t, "http+statuses POST", bot.Kind, "a replica of 0.8.0 sends nothing to this kind")

	b.mustApply(t, botWithAnswer("statuses: []"))
	bot, err = b.Bots().Get(t.Context(), "home", "desk")
	require.NoError(t, err)
	require.Zero(t, bot.Answer)
	require.Empty(t, bot.Kind)

	for _, status := range []string{"200", "401", "403", "408", "425", "429", "500", "3xx"} {
		_, err := b.apply(t, botWithAnswer("statuses: [302, "+status+"]"))
		require.ErrorContains(t, err, "answer.statuses[1]", status)
	}
}

func TestAcceptedWarnsOfAStatusThatItNeverSees(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{
		`accepted: 'status == 302'`:                              "add 302 to answer.statuses",
		`accepted: '404 == status || status == 404'`:             "add 404 to answer.statuses",
		`accepted: 'status in [200, 302, 409]', statuses: [302]`: "add 409 to answer.statuses",
		`accepted: 'status == 503'`:                              "503, which can't accept a launch",
		`accepted: 'status < 400'`:                               "sees only 2xx",
		`accepted: 'status < 400', statuses: [302]`:              "",
		`accepted: 'status >= 200 && status < 300'`:              "",
		`accepted: 'status == 201 && answer.status == 404'`:      "",
	} {
		warnings := line(t, setup(t).mustApply(t, botWithAnswer(answer)), "bot", "desk").Warnings
		if want == "" {
			require.Empty(t, warnings, answer)
			continue
		}
		require.Len(t, warnings, 1, answer)
		require.Contains(t, warnings[0].Message, want)
	}
}
