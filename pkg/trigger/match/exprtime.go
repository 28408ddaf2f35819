package match

import (
	"slices"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/ncruces/go-strftime"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/duration"
)

// timeFunctions are the functions of CEL's standard library for times. None reads a clock.
var timeFunctions = []string{
	"timestamp", "duration", "getFullYear", "getMonth", "getDate", "getDayOfMonth", "getDayOfWeek", "getDayOfYear", "getHours", "getMinutes", "getSeconds",
}

// dateFunction declares date(time, format) and date(time, format, zone).
func dateFunction() cel.EnvOption {
	return cel.Function("date",
		cel.Overload("date_utc", []*cel.Type{cel.TimestampType, cel.StringType}, cel.StringType, cel.FunctionBinding(formatDate)),
		cel.Overload("date_zone", []*cel.Type{cel.TimestampType, cel.StringType, cel.StringType}, cel.StringType, cel.FunctionBinding(formatDate)))
}

// formatDate implements date. CEL has checked the types of its arguments.
func formatDate(args ...ref.Val) ref.Val {
	zone := time.UTC
	if len(args) == 3 {
		var err error
		if zone, err = cron.Zone(stringOf(args[2])); err != nil {
			return types.NewErr("the zone of date() %v", err)
		}
	}
	at, _ := args[0].(types.Timestamp)
	return types.String(strftime.Format(stringOf(args[1]), at.In(zone)))
}

// dueIsText is the error of an expression that takes a due date for a time.
const dueIsText = "card.due is a text such as 2027-03-31"

// isDueAsTime reports whether a call converts a due date to a time.
func isDueAsTime(function string, arg ast.Expr) bool {
	return function == "timestamp" && slices.Contains([]string{"card.due", "event.before.due"}, pathOf(arg))
}

// timeArgumentFault says what is wrong with argument i of a function for times; "" if nothing is.
func timeArgumentFault(function string, i int, arg ast.Expr) string {
	if isDueAsTime(function, arg) {
		return dueIsText
	}
	literal, ok := arg.AsLiteral().(types.String)
	// CEL's error for a computed zone would repeat a card's text, so the methods of a time take only literals.
	if !ok && !strings.HasPrefix(function, "get") {
		return ""
	}
	text := string(literal)
	switch {
	case function == "date" && i == 1:
		// An unknown directive stays in the result.
		directives := strings.ReplaceAll(text, "%%", "")
		if !strings.Contains(directives, "%") || strings.Contains(strftime.Format(directives, time.Time{}), "%") {
			return "the format must use strftime's directives, such as %Y-%m-%d; write %% for a percent sign"
		}
	case function == "date":
		if _, err := cron.Zone(text); err != nil {
			return "the zone " + err.Error()
		}
	case function == "duration":
		if types.IsError(literal.ConvertToType(types.DurationType)) {
			return durationAdvice(text)
		}
	case function == "timestamp":
		if types.IsError(literal.ConvertToType(types.TimestampType)) {
			return "must be a time such as 2027-03-31T09:00:00Z"
		}
	case slices.Contains(timeFunctions, function):
		zone, err := cron.Zone(text)
		_, offsetErr := time.Parse("-07:00", text)
		if exact := err == nil && zone.String() == text; !exact && offsetErr != nil {
			return "must be the exact name of a time zone, such as Europe/Berlin, or an offset such as +02:00"
		}
	}
	return ""
}

// durationAdvice says how to write a duration that CEL rejects.
func durationAdvice(text string) string {
	const want = "must be a duration in hours, minutes or seconds"
	d, err := duration.Parse(text)
	if err != nil {
		return want + ", such as 168h for a week"
	}
	written := d.String()
	if d%time.Hour == 0 {
		written = strings.TrimSuffix(written, "0m0s")
	}
	return want + `: write "` + written + `"`
}
