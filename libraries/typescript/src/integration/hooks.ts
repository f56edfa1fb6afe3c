/**
 * Hook names and their protocol methods.
 *
 * @module
 */

import type {
  PostApply,
  PostConfigured,
  PostPlan,
  PostReadDataSource,
  PostRefresh,
  PreApply,
  PreConfigured,
  PrePlan,
  PreRefresh,
  StageComplete,
  StageStart,
} from "./messages.ts";

/** The event that each hook receives. */
export interface HookEvents {
  /** Runs before the provider is configured for an operation. */
  initStageStart: StageStart;
  /** Runs after the provider is configured. */
  initStageComplete: StageComplete;
  /** Runs at the start of a plan. */
  planStageStart: StageStart;
  /** Runs before a resource is refreshed. */
  preRefresh: PreRefresh;
  /** Runs after a resource is refreshed. */
  postRefresh: PostRefresh;
  /** Runs before a resource change is planned. */
  prePlan: PrePlan;
  /** Runs after a resource change is planned. */
  postPlan: PostPlan;
  /** Runs before a data source is read. */
  preReadDataSource: PreConfigured;
  /** Runs after a data source is read. */
  postReadDataSource: PostReadDataSource;
  /** Runs before an ephemeral resource is opened. */
  preOpenEphemeral: PreConfigured;
  /** Runs after an ephemeral resource is opened. */
  postOpenEphemeral: PostConfigured;
  /** Runs at the end of a plan. */
  planStageComplete: StageComplete;
  /** Runs at the start of an apply. */
  applyStageStart: StageStart;
  /** Runs before a planned change is applied. */
  preApply: PreApply;
  /** Runs after a change is applied, even if it failed. */
  postApply: PostApply;
  /** Runs before an action is invoked. */
  preInvokeAction: PreConfigured;
  /** Runs after an action is invoked. */
  postInvokeAction: PostConfigured;
  /** Runs at the end of an apply. */
  applyStageComplete: StageComplete;
}

/** The name of a hook. */
export type Hook = keyof HookEvents;

/** The protocol method of each hook. */
export const methods: Readonly<Record<Hook, string>> = {
  initStageStart: "init_stage_start",
  initStageComplete: "init_stage_complete",
  planStageStart: "plan_stage_start",
  preRefresh: "pre_refresh_resource",
  postRefresh: "post_refresh_resource",
  prePlan: "pre_plan_resource",
  postPlan: "post_plan_resource",
  preReadDataSource: "pre_read_data_source",
  postReadDataSource: "post_read_data_source",
  preOpenEphemeral: "pre_open_ephemeral",
  postOpenEphemeral: "post_open_ephemeral",
  planStageComplete: "plan_stage_complete",
  applyStageStart: "apply_stage_start",
  preApply: "pre_apply_resource",
  postApply: "post_apply_resource",
  preInvokeAction: "pre_invoke_action",
  postInvokeAction: "post_invoke_action",
  applyStageComplete: "apply_stage_complete",
};
