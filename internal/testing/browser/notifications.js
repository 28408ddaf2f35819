// Records the page's notifications in window.notified. They remain the browser's own objects.
//
// Chromium's headless shell has no notification service. Its requestPermission() follows the real
// permission, but Notification.permission stays "denied", and each notification gets "error" instead
// of "show". Only there is the property corrected, and a notification counted without being shown.
const Native = Notification
const canShow = Native.permission === 'granted'
let requested = 'default'
window.notified = []
window.Notification = class extends Native {
  static get permission() { return canShow ? Native.permission : requested }
  static async requestPermission() { return requested = await Native.requestPermission() }
  constructor(...args) {
    super(...args)
    this.visibility = document.visibilityState
    this.addEventListener(canShow ? 'show' : 'error', () => notified.push(this))
  }
}
