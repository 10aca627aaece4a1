const form = document.querySelector('form')
const socket = new WebSocket(`wss://${location.host}/room${location.search}`, ['chat.v2', 'chat.v1'])
socket.binaryType = 'arraybuffer'

const show = text => {
  document.querySelector('ul').appendChild(document.createElement('li')).textContent = text
}

const describeFile = async bytes => {
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))
  return `file ${Array.from(digest, byte => byte.toString(16).padStart(2, '0')).join('')}`
}

socket.onopen = () => show(`connected with ${socket.protocol} and ${socket.extensions.split(';')[0]}`)
socket.onmessage = async ({ data }) => show(typeof data === 'string' ? data : await describeFile(data))
socket.onclose = ({ code, reason }) => show(`closed with ${code} ${reason}`.trim())

form.onsubmit = event => {
  event.preventDefault()
  socket.send(form.file.files[0] ?? form.message.value)
  form.reset()
}
