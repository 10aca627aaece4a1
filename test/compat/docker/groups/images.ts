/** Images: pulled, pushed, loaded, imported and built. */
import type { Group } from '../../command.ts'

const DOCKERFILE = `FROM busybox
ARG GREETING=hello
ENV GREETING=$GREETING
LABEL made=by-test
WORKDIR /srv
COPY page.html .
RUN echo $GREETING > greeting && chmod 600 greeting
EXPOSE 80
CMD ["cat", "greeting", "page.html"]
`
const LIST = `docker images --format '{{.Repository}}:{{.Tag}}'`

export const IMAGES: Group = {
  name: 'images',
  files: { Dockerfile: DOCKERFILE, 'page.html': '<h1>page</h1>\n', Badfile: 'FROM busybox\nRUN exit 9\n' },
  commands: [
    { name: 'images', line: 'docker images' },
    { name: 'images-filter', line: `${LIST} --filter reference='busy*'` },
    { name: 'images-none', line: 'docker images nosuch' },
    {
      name: 'image-inspect',
      line: `docker image inspect -f '{{.RepoTags}} {{.Os}} {{.Architecture}}' busybox`,
    },
    {
      name: 'image-inspect-missing',
      line: 'docker image inspect nosuch',
      differs: { why: "the engine's message repeats itself", in: ['stderr'] },
    },
    { name: 'history', line: `docker history --format '{{.CreatedBy}} {{.Comment}}' busybox` },
    { name: 'tag', line: 'docker tag busybox other:2' },
    { name: 'tag-missing', line: 'docker tag nosuch other:3' },
    { name: 'images-tagged', line: `${LIST} | sort` },
    { name: 'rmi', line: 'docker rmi other:2' },
    { name: 'rmi-missing', line: 'docker rmi nosuch' },
    { name: 'build', line: 'DOCKER_BUILDKIT=0 docker build -q -t site .' },
    { name: 'build-log', line: 'DOCKER_BUILDKIT=0 docker build -t site:2 --build-arg GREETING=hi .' },
    { name: 'build-failing', line: 'DOCKER_BUILDKIT=0 docker build -f Badfile .' },
    { name: 'run-built', line: 'docker run --rm site' },
    { name: 'run-built-2', line: 'docker run --rm site:2' },
    {
      name: 'image-inspect-built',
      line: `docker image inspect -f '{{json .Config.Cmd}} {{json .Config.Labels}} {{json .Config.ExposedPorts}} {{.Config.WorkingDir}} {{json .Config.Env}}' site`,
    },
    { name: 'history-built', line: `docker history --no-trunc --format '{{.CreatedBy}}' site` },
    { name: 'images-label', line: `${LIST} --filter label=made=by-test | sort` },
    {
      name: 'save-load',
      // Engines report the loaded tags in any order.
      line: 'docker save site > site.tar && docker rmi -f site site:2 > /dev/null && docker load -i site.tar | sort',
    },
    { name: 'run-loaded', line: 'docker run --rm site' },
    {
      name: 'import',
      line: 'mkdir root && echo hi > root/file && tar -c -C root . | docker import - small:1',
    },
    { name: 'login', line: 'echo sesame | docker login -u ann --password-stdin $REGISTRY' },
    { name: 'login-wrong', line: 'echo wrong | docker login -u ann --password-stdin $REGISTRY' },
    { name: 'push', line: 'docker tag site $REGISTRY/site:1 && docker push -q $REGISTRY/site:1' },
    { name: 'rmi-pushed', line: 'docker rmi $REGISTRY/site:1' },
    { name: 'pull', line: 'docker pull $REGISTRY/site:1' },
    { name: 'pull-again', line: 'docker pull $REGISTRY/site:1' },
    { name: 'pull-missing', line: 'docker pull $REGISTRY/nosuch:1' },
    {
      name: 'run-pulls',
      line: 'docker rmi $REGISTRY/site:1 > /dev/null && docker run --rm $REGISTRY/site:1',
    },
    { name: 'rmi-used', line: 'docker run -d --name i1 site sleep 1000 > /dev/null && docker rmi site' },
    { name: 'image-prune', line: 'docker rm -f i1 > /dev/null && docker image prune -f' },
    { name: 'logout', line: 'docker logout $REGISTRY' },
  ],
}
