// The page of both example applications. It knows nothing about triggerd but the link to the automations.
import { drawBoards } from "./boards.js";
import { byId, element, options } from "./dom.js";
import { addBoard } from "./edit-board.js";
import { editCard } from "./edit-card.js";
import { changes, chooseUser, linkedCard, refresh, state, team, withId } from "./team.js";

const pollMilliseconds = 1000;
const unreachable = "The application doesn't respond. This page keeps trying.";

let drawnHeader;

// drawHeader also draws the banners. It leaves both alone unless they have changed, because the user's menu may be open.
function drawHeader() {
  const content = JSON.stringify([state.user, state.members, state.problems]);
  if (content === drawnHeader) return;
  drawnHeader = content;
  const href = `/teams/${team._id}/automations?user=${state.user}`;
  const isDenied = withId(state.members, state.user)?.isAdmin === false; // only the application on PostgreSQL has roles
  const banner = (summary) => {
    const sentence = element("span", {}, `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`);
    const link = element("a", { href, hidden: isDenied }, "Open the automations");
    return element("p", { className: "problem" }, sentence, link);
  };
  byId("automations").href = href;
  byId("automations").hidden = isDenied;
  byId("user").replaceChildren(...options(state.members, state.user));
  byId("problems").replaceChildren(...state.problems.map(banner));
}

async function poll() {
  const failure = byId("failure");
  try {
    await refresh();
    if (failure.textContent === unreachable) failure.textContent = "";
  } catch {
    if (failure.textContent !== unreachable) failure.textContent = unreachable;
  }
  setTimeout(poll, pollMilliseconds);
}

async function showTeam() {
  document.title = `${team.name} · Kanban`;
  byId("team").textContent = team.name;
  byId("add-board").onclick = addBoard;
  byId("user").onchange = (event) => {
    chooseUser(event.target.value);
    drawHeader();
  };
  changes.addEventListener("change", drawHeader);
  changes.addEventListener("change", drawBoards);
  drawHeader();
  await poll();
  const linked = withId(state.cards, linkedCard);
  if (linked) editCard(linked);
}

function showUnknownTeam() {
  byId("failure").textContent = "There is no such team.";
  for (const part of document.querySelectorAll(".user, #automations, footer")) part.remove();
}

if (team) await showTeam();
else showUnknownTeam();
