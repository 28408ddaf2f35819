package trigger

import (
	"encoding/json"
	"strconv"
)

// MemberLimits bounds what a tenant's members create and run. An empty field has the server's default.
type MemberLimits struct {
	Triggers     Limit `json:"triggers,omitempty" doc:"the maximum number of members' triggers"`
	Bots         Limit `json:"bots,omitempty" doc:"the maximum number of members' bots"`
	RunsPerMonth Limit `json:"runs_per_month,omitempty" doc:"how often members' triggers may fire in a calendar month (UTC); 0 suspends them"`
}

// Limit is a count in decimal digits, Unlimited, or empty if it is not set. In JSON, a count is a number.
type Limit string

// Unlimited is a Limit that bounds nothing, and overrides a default.
const Unlimited Limit = "unlimited"

// LimitOf returns the Limit for a count.
func LimitOf(count int) Limit { return Limit(strconv.Itoa(count)) }

// Count returns the limit's count. limited is false if it is unlimited or not set.
func (l Limit) Count() (count int, limited bool) {
	count, err := strconv.Atoi(string(l))
	if err != nil || count < 0 {
		return 0, false
	}
	return count, true
}

// MarshalJSON implements json.Marshaler.
func (l Limit) MarshalJSON() ([]byte, error) {
	if count, limited := l.Count(); limited {
		return json.Marshal(count)
	}
	return json.Marshal(string(l))
}

// UnmarshalJSON implements json.Unmarshaler. It keeps an invalid value, so that a later check can name its field.
func (l *Limit) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil {
		*l = Limit(text)
		return nil
	}
	*l = Limit(data)
	if number, err := strconv.ParseFloat(string(data), 64); err == nil { // such as 1e6
		*l = Limit(strconv.FormatFloat(number, 'f', -1, 64))
	}
	return nil
}
