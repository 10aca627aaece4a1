/**
 * Compose 5 as a docker plugin, with the same project as docker-compose. Its progress output has no fixed order, so it
 * is discarded.
 */
import type { Group } from '../../command.ts'
import { COMPOSE } from './compose.ts'

export const COMPOSE_PLUGIN: Group = {
  name: 'plugin',
  files: COMPOSE.files ?? {},
  commands: [
    { name: 'p-up', line: 'docker compose up -d 2> /dev/null' },
    {
      name: 'p-ps',
      line: `docker compose ps -a --format '{{.Name}} {{.Service}} {{.State}} {{.Image}}' | sort`,
    },
    { name: 'p-ls', line: `docker compose ls --format json | grep -o '"Status":"[^"]*"'` },
    { name: 'p-logs', line: 'docker compose logs --no-color web' },
    { name: 'p-exec', line: 'docker compose exec -T web cat /etc/hostname' },
    { name: 'p-scale', line: 'docker compose up -d --scale db=2 2> /dev/null; docker compose ps -q | wc -l' },
    { name: 'p-run', line: 'docker compose run --rm -T db echo once 2> /dev/null' },
    { name: 'p-restart', line: 'docker compose restart -t 1 web 2> /dev/null' },
    { name: 'p-port', line: 'docker compose port web 80' },
    {
      name: 'p-stop',
      line: 'docker compose stop -t 1 2> /dev/null; docker compose ps -a --format {{.State}}',
    },
    { name: 'p-down', line: 'docker compose down -v 2> /dev/null; docker compose ps -aq' },
  ],
}
