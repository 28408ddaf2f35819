package editor

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Values of the menu of days, besides weekdays as a schedule writes them.
const (
	everyDay   = "*"
	everyHour  = "hour"
	everyMonth = "month"
	// otherTimes stands for a schedule that the menus can't say.
	otherTimes = "other"
)

var (
	weekdayMenu = func() (menu []Option) {
		for i := range 7 {
			day := (i + 1) % 7
			menu = append(menu, Option{strconv.Itoa(day), time.Weekday(day).String()})
		}
		return menu
	}()
	// calendarMenu has the schedules that a template offers, and dayMenu all.
	calendarMenu = slices.Concat([]Option{{everyDay, "day"}, {"1-5", "weekday"}}, weekdayMenu, []Option{{everyMonth, "month"}})
	dayMenu      = append(slices.Clone(calendarMenu), Option{everyHour, "hour"}, Option{otherTimes, "other time"})
	// monthDayMenu has the days of a month, and after # the weeks for which another menu has the weekday.
	monthDayMenu = func() (menu []Option) {
		for day := 1; day <= 31; day++ {
			menu = append(menu, Option{strconv.Itoa(day), "day " + strconv.Itoa(day)})
			if day > 28 {
				menu[day-1].Text += ", if it has one"
			}
		}
		return append(menu, []Option{{"L", "the last day"}, {"#1", "the first"}, {"#2", "the second"}, {"#3", "the third"}, {"#4", "the fourth"}, {"#L", "the last"}}...)
	}()
)

// Times has the choices that say when a schedule is due, unless Days is otherTimes.
type Times struct {
	Days   string `json:"days"`
	Time   string `json:"time"`
	Minute string `json:"minute"`
	// MonthDay and Weekday apply if Days is everyMonth.
	MonthDay string `json:"month_day"`
	Weekday  string `json:"weekday"`
}

// menuTimes matches the schedules that the menus may be able to say.
var menuTimes = lazyregexp.MustCompile(`^(\d+) (\d+|\*) (\S+) \* (\S+)$`)

// timesOf returns the choices that stand for a schedule. The others have defaults.
func timesOf(schedule string) Times {
	t := Times{Days: otherTimes, Time: "09:00", Minute: "00", MonthDay: "1", Weekday: "1"}
	m := menuTimes.FindStringSubmatch(schedule)
	if m == nil {
		return t
	}
	minute, hour, monthDay, weekdays := m[1], m[2], m[3], m[4]
	weekday, week, isNth := cron.NthWeekday(weekdays)
	nth := "#" + strconv.Itoa(week)
	if week == cron.LastWeek {
		nth = "#L"
	}
	switch {
	case hour == "*" && monthDay == "*" && weekdays == "*":
		t.Days = everyHour
		_, t.Minute, _ = strings.Cut(words.TimeOfDay("0", minute), ":")
		return t
	case hour == "*":
		return t
	case monthDay == "*" && isNth && Offers(monthDayMenu, nth):
		t.Days = everyMonth
		t.MonthDay = nth
		t.Weekday = strconv.Itoa(int(weekday))
	case monthDay == "*" && Offers(calendarMenu, weekdays):
		t.Days = weekdays
	case weekdays == "*" && Offers(monthDayMenu, monthDay):
		t.Days = everyMonth
		t.MonthDay = monthDay
	default:
		return t
	}
	t.Time = words.TimeOfDay(hour, minute)
	return t
}

// schedule is the reverse of timesOf.
func (t *Times) schedule() (schedule string, ok bool) {
	if t.Days == everyHour {
		at, err := parseTimeOfDay("00:" + "00"[min(len(t.Minute), 2):] + t.Minute)
		return fmt.Sprintf("%d * * * *", at.Minute()), err == nil
	}
	days := "* * " + t.Days
	if t.Days == everyMonth {
		days = t.MonthDay + " * *"
	}
	if t.Days == everyMonth && t.namesWeekday() {
		day, _ := strconv.Atoi(t.Weekday) // it is from the menu
		days = "* * " + strings.ToLower(time.Weekday(day).String()[:3]) + strings.Replace(t.MonthDay, "#L", "L", 1)
	}
	at, err := parseTimeOfDay(t.Time)
	return fmt.Sprintf("%d %d %s", at.Minute(), at.Hour(), days), err == nil && Offers(calendarMenu, t.Days)
}

func (t *Times) namesWeekday() bool { return strings.HasPrefix(t.MonthDay, "#") }

// choose applies a form's menus. days is the menu of days that the form has.
func (t *Times) choose(form url.Values, days []Option) {
	for _, c := range []struct {
		name  string
		menu  []Option
		value *string
	}{{"days", days, &t.Days}, {"month_day", monthDayMenu, &t.MonthDay}, {"weekday", weekdayMenu, &t.Weekday}} {
		if Offers(c.menu, form.Get(c.name)) {
			*c.value = form.Get(c.name)
		}
	}
}

// menus returns the menus that say on which days the schedule is due.
func (t *Times) menus(days []Option) []Control {
	out := []Control{{Name: "days", Label: "Days", Value: t.Days, Options: days}}
	if t.Days == everyMonth {
		out = append(out, Control{Before: "on", Name: "month_day", Label: "Day of the month", Value: t.MonthDay, Options: monthDayMenu})
	}
	if t.Days == everyMonth && t.namesWeekday() {
		out = append(out, Control{Name: "weekday", Label: "Weekday", Value: t.Weekday, Options: weekdayMenu})
	}
	return out
}

// AskSchedule returns a template's questions for its schedule, and the schedule that a form's answers give. That is
// empty if the time can't be read.
func AskSchedule(example string, form url.Values) (questions []Control, schedule string) {
	t := timesOf(example)
	t.choose(form, calendarMenu)
	if form.Has("time") {
		t.Time = form.Get("time")
	}
	questions = append(t.menus(calendarMenu), Control{Name: "time", Label: "At", Value: t.Time})
	questions[0].Label = "Every"
	schedule, ok := t.schedule()
	if !ok {
		questions[len(questions)-1].Wrong = "It must be a time, such as 09:00."
		return questions, ""
	}
	return questions, schedule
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
