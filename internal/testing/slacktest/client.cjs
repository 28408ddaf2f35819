// Connects Slack's own client to the stand-in, prints a line for each envelope, and acknowledges it.
const { SocketModeClient } = require('@slack/socket-mode');

const [url, appToken] = process.argv.slice(2);
const quiet = { debug() {}, info() {}, warn() {}, error() {}, setLevel() {}, getLevel: () => 'error', setName() {} };
const client = new SocketModeClient({ appToken, logger: quiet, clientOptions: { slackApiUrl: `${url}/api/` } });

client.on('app_mention', ({ event, retry_num, ack }) => {
  console.log(`mention ${event.text} ${retry_num}`);
  return retry_num > 0 && ack();
});
client.on('slash_commands', ({ body, ack }) => ack({ text: `got ${body.command} ${body.text}` }));
client.on('connected', () => console.log('connected'));
client.start().catch((error) => {
  console.log(`failed ${error.data?.error ?? error}`);
  process.exit();
});
