package editor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// otherTimes stands for a schedule that the menus of days and times can't say.
const otherTimes = "other"

// dayMenu has the days that one can choose. The values are weekdays of a schedule.
var dayMenu = func() []Option {
	menu := []Option{{"*", "day"}, {"1-5", "weekday"}}
	for i := range 7 {
		day := (i + 1) % 7
		menu = append(menu, Option{strconv.Itoa(day), time.Weekday(day).String()})
	}
	return append(menu, Option{"hour", "hour"}, Option{otherTimes, "other time"})
}()

// menuTimes matches the schedules that the menus may be able to say.
var menuTimes = lazyregexp.MustCompile(`^(\d+) (\d+|\*) \* \* (\S+)$`)

// timesOf returns the choices that stand for a schedule.
func timesOf(schedule string) (days, at string) {
	m := menuTimes.FindStringSubmatch(schedule)
	switch {
	case m == nil:
	case m[2] == "*" && m[3] == "*":
		return "hour", words.TimeOfDay("0", m[1])
	case m[2] != "*" && Offers(dayMenu, m[3]):
		return m[3], words.TimeOfDay(m[2], m[1])
	}
	return otherTimes, ""
}

// scheduleOf is the reverse of timesOf.
func scheduleOf(days, at string) (schedule string, ok bool) {
	t, err := parseTimeOfDay(at)
	if err != nil || !slices.ContainsFunc(dayMenu, func(o Option) bool { return o.Value == days }) {
		return "", false
	}
	if days == "hour" {
		return fmt.Sprintf("%d * * * *", t.Minute()), true
	}
	return fmt.Sprintf("%d %d * * %s", t.Minute(), t.Hour(), days), true
}

// parseTimeOfDay reads 09:30, 9.30, 9, 9am and 9:30 PM.
func parseTimeOfDay(text string) (t time.Time, err error) {
	text = strings.NewReplacer("a.m.", "am", "p.m.", "pm", ".", ":").Replace(strings.ToLower(strings.Join(strings.Fields(text), "")))
	for _, layout := range []string{"15:04", "15", "3:04pm", "3pm"} {
		if t, err = time.Parse(layout, text); err == nil {
			break
		}
	}
	return t, err
}

// Hours are suggestions for the time of a schedule.
func (b *Builder) Hours() (out []string) {
	for hour := range 24 {
		out = append(out, fmt.Sprintf("%02d:00", hour))
	}
	return out
}
