package trigger

// ProviderWebhook is the provider of hooks that turn any system's requests into custom events.
const ProviderWebhook = "webhook"

// HookAuth is how a hook of ProviderWebhook authenticates requests.
type HookAuth string

// The values of HookAuth. The default is AuthStandard.
const (
	AuthStandard HookAuth = "standard"
	AuthHMAC     HookAuth = "hmac"
	AuthBearer   HookAuth = "bearer"
	AuthSlack    HookAuth = "slack"
)

// HookEvent says which custom event a request stands for. Expressions can read data and headers.
type HookEvent struct {
	Each string `json:"each,omitempty" maxLength:"4096" doc:"a list of objects in CEL, such as data.alerts. Each item becomes an event, and is the data that the other fields read"`
	When string `json:"when,omitempty" maxLength:"4096" format:"multiline" doc:"a condition in CEL on data and headers; other requests are ignored"`
	ID   string `json:"id,omitempty" maxLength:"4096" doc:"the event's id, such as ${data.build.id}. By default the sender's id with auth standard and slack, and otherwise a hash of the body"`
	Kind string `json:"kind,omitempty" maxLength:"4096" doc:"the event's kind, such as ci.failed or alert.${data.status}. Required, except with auth slack"`
	Card string `json:"card,omitempty" maxLength:"4096" doc:"the name, the id or a link of the event's card. If no card has it, the event has no card"`
}
