/** The state of a pod or workload in one word, as the CLI shows it. */
export { podCondition, workloadCondition } from '../../../node/dialects/native/schema/conditions.ts'
