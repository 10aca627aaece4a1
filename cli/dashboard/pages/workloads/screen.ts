/**
 * The terminal emulator, xterm.js. It is larger than the rest of the dashboard, so this module is loaded lazily as a
 * separate bundle.
 */
export { FitAddon } from '@xterm/addon-fit'
export { Terminal as Screen } from '@xterm/xterm'
