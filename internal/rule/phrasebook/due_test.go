package phrasebook

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCanBeDue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"‹due date›": true, "‹date›": true, "‹number›d": true, "‹comment›": true, Postponed(7): true, "${event.data.days} days": true,
		"${event.data.year}-${event.data.month}-01": true, `${date(event.at, "%Y-%m")}-28`: true, `${card.title.split(" ")[0]}`: true,

		"‹due date› + 7d": false, "‹date› +1w": false, "‹title›": false, "‹link›": false, "‹month›": false, "‹week›": false,
		"${event.data.day} or so": false, "‹due date›‹due date›": false,
	} {
		assert.Equal(t, want, CanBeDue(Expand(text, "Asia/Tokyo")), text)
	}
}

func TestReadPostponed(t *testing.T) {
	t.Parallel()
	days, ok := ReadPostponed(Postponed(14))
	assert.True(t, ok)
	assert.Equal(t, 14, days)
	for _, other := range []string{"", "7d", Postponed(0), Postponed(7) + " ", `${date(event.at + duration("48h"), "%F")}`} {
		_, ok = ReadPostponed(other)
		assert.False(t, ok, other)
	}
}
