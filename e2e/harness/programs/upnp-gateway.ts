/**
 * A UPnP Internet Gateway Device (version 2) for a router of a `Wan`. It prints each request that changes a mapping.
 *
 * Arguments: the internal and the external address of the router.
 */
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const [internalIp = '', externalIp = ''] = process.argv.slice(2)
const DEVICE = 'urn:schemas-upnp-org:device:InternetGatewayDevice:2'
const SERVICE = 'urn:schemas-upnp-org:service:WANIPConnection:2'
const HTTP_PORT = 5000

const DESCRIPTION = `<root xmlns="urn:schemas-upnp-org:device-1-0"><device><deviceType>${DEVICE}</deviceType><serviceList><service>
<serviceType>${SERVICE}</serviceType><controlURL>/control</controlURL><SCPDURL>/scpd</SCPDURL>
</service></serviceList></device></root>`

const ADVERTISEMENT = [
  'HTTP/1.1 200 OK',
  'CACHE-CONTROL: max-age=1800',
  `ST: ${DEVICE}`,
  `USN: uuid:gateway::${DEVICE}`,
  `LOCATION: http://${internalIp}:${HTTP_PORT}/description`,
  '\r\n'
].join('\r\n')

function perform(action: string, request: string): string {
  const argument = (name: string): string => new RegExp(`<${name}>([\\w.]*)<`).exec(request)?.[1] ?? ''
  const port = argument('NewExternalPort')
  if (action === 'GetExternalIPAddress') return `<NewExternalIPAddress>${externalIp}</NewExternalIPAddress>`
  if (action === 'AddAnyPortMapping') {
    const target = `${argument('NewInternalClient')}:${argument('NewInternalPort')}`
    execFileSync('nft', [`add rule ip nat in iifname eth0 tcp dport ${port} dnat to ${target}`])
  }
  console.log(`${action} ${port}`)
  return `<NewReservedPort>${port}</NewReservedPort>`
}

function respond(action: string, request: string): string {
  const body = `<u:${action}Response xmlns:u="${SERVICE}">${perform(action, request)}</u:${action}Response>`
  return `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>${body}</s:Body></s:Envelope>`
}

createServer((request, response) => {
  const action = /#(\w+)/.exec(String(request.headers['soapaction']))?.[1]
  response.setHeader('Content-Type', 'text/xml')
  void text(request).then((body) => response.end(action === undefined ? DESCRIPTION : respond(action, body)))
}).listen(HTTP_PORT, internalIp)

const ssdp = createSocket('udp4')
ssdp.on('message', (_, { port, address }) => ssdp.send(ADVERTISEMENT, port, address))
ssdp.bind(1900, () => {
  ssdp.addMembership('239.255.255.250', internalIp)
  console.log('listening')
})
