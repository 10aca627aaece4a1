/** The label by which Docker Compose, `tutti apply` and `tutti down` find the workloads and configs of a project. */
export const PROJECT_LABEL = 'com.docker.compose.project'
