# The resources that test_aws_import.py imports. `import_id` is a template over Terraform's state; the default is {id}.
vpc:
  type: aws_vpc
  attributes:
    cidr_block: 10.0.0.0/16
    enable_dns_hostnames: true
    tags: {Name: main, kubernetes.io/cluster/x: shared}
left:
  type: aws_subnet
  attributes: {vpc_id: '${vpc.id}', cidr_block: 10.0.1.0/24, availability_zone: us-east-1a, map_public_ip_on_launch: true}
right:
  type: aws_subnet
  attributes: {vpc_id: '${vpc.id}', cidr_block: 10.0.2.0/24, availability_zone: us-east-1b}
spare:
  type: aws_subnet
  attributes: {vpc_id: '${vpc.id}', cidr_block: 10.0.3.0/24, availability_zone: us-east-1c}
gateway:
  type: aws_internet_gateway
  attributes: {vpc_id: '${vpc.id}'}
routes:
  type: aws_route_table
  attributes:
    vpc_id: ${vpc.id}
    route:
    - {cidr_block: 0.0.0.0/0, gateway_id: '${gateway.id}'}
routed:
  type: aws_route_table_association
  import_id: '{subnet_id}/{route_table_id}'
  attributes: {subnet_id: '${spare.id}', route_table_id: '${routes.id}'}
web:
  type: aws_security_group
  attributes:
    name: web
    vpc_id: ${vpc.id}
    egress:
    - from_port: 0
      to_port: 0
      protocol: '-1'
      cidr_blocks: [0.0.0.0/0]
    ingress:
    - from_port: 443
      to_port: 443
      protocol: tcp
      cidr_blocks: [0.0.0.0/0]
    - from_port: 80
      to_port: 80
      protocol: tcp
      cidr_blocks: [10.1.0.0/16, 10.0.0.0/16]
      description: plain
    - from_port: 22
      to_port: 22
      protocol: tcp
      cidr_blocks: [10.9.0.0/16]
db:
  type: aws_security_group
  attributes:
    name: db
    vpc_id: ${vpc.id}
    ingress:
    - from_port: 5432
      to_port: 5432
      protocol: tcp
      security_groups: ['${web.id}']
bare:
  type: aws_security_group
  attributes: {name_prefix: bare-, vpc_id: '${vpc.id}'}
opening:
  type: aws_vpc_security_group_ingress_rule
  attributes: {security_group_id: '${bare.id}', ip_protocol: tcp, from_port: 81, to_port: 81, cidr_ipv4: 10.0.0.0/8}
acl:
  type: aws_network_acl
  attributes:
    vpc_id: ${vpc.id}
    ingress:
    - {rule_no: 100, action: allow, protocol: tcp, cidr_block: 10.0.0.0/8, from_port: 80, to_port: 80}
role:
  type: aws_iam_role
  attributes: {name: app, assume_role_policy: '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
      "Action": "sts:AssumeRole", "Principal": {"Service": ["lambda.amazonaws.com", "ecs-tasks.amazonaws.com"]}}]}',
    description: runs the app, max_session_duration: 7200}
reader:
  type: aws_iam_policy
  attributes: {name: reader, policy: '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action":
      ["s3:ListBucket", "s3:GetObject"], "Resource": "*"}]}'}
inline:
  type: aws_iam_role_policy
  attributes: {name: inline, role: '${role.id}', policy: '{"Version": "2012-10-17", "Statement": [{"Effect":
      "Allow", "Action": ["sqs:SendMessage"], "Resource": "*"}]}'}
attached:
  type: aws_iam_role_policy_attachment
  import_id: '{role}/{policy_arn}'
  attributes: {role: '${role.name}', policy_arn: '${reader.arn}'}
bucket:
  type: aws_s3_bucket
  attributes:
    bucket: platform-assets
    force_destroy: true
    tags: {use: assets}
versioning:
  type: aws_s3_bucket_versioning
  attributes:
    bucket: ${bucket.id}
    versioning_configuration:
    - {status: Enabled}
aging:
  type: aws_s3_bucket_lifecycle_configuration
  attributes:
    bucket: ${bucket.id}
    rule:
    - id: logs
      status: Enabled
      filter:
      - {prefix: logs/}
      expiration:
      - {days: 90}
      transition:
      - {days: 30, storage_class: GLACIER}
access:
  type: aws_s3_bucket_policy
  attributes: {bucket: '${bucket.id}', policy: '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
      "Action": ["s3:*"], "Resource": ["${bucket.arn}", "${bucket.arn}/*"], "Principal": "*"}]}'}
encryption:
  type: aws_s3_bucket_server_side_encryption_configuration
  attributes:
    bucket: ${bucket.id}
    rule:
    - apply_server_side_encryption_by_default:
      - {sse_algorithm: AES256}
page:
  type: aws_s3_object
  import_id: '{bucket}/{key}'
  attributes: {bucket: '${versioning.bucket}', key: site/index.html, content: héllo, content_type: text/html}
table:
  type: aws_dynamodb_table
  attributes:
    name: orders
    billing_mode: PAY_PER_REQUEST
    hash_key: pk
    attribute:
    - {name: pk, type: S}
    - {name: user, type: S}
    - {name: day, type: S}
    global_secondary_index:
    - {name: by-user, hash_key: user, projection_type: ALL}
    - {name: by-day, hash_key: day, projection_type: ALL}
    ttl:
    - {attribute_name: until, enabled: true}
queue:
  type: aws_sqs_queue
  # The provider rejects moto's queue URL as an import ID. Requests still go to moto.
  import_id: https://sqs.us-east-1.amazonaws.com/123456789012/{name}
  attributes: {name: jobs, visibility_timeout_seconds: 60, delay_seconds: 5}
topic:
  type: aws_sns_topic
  attributes: {name: events, display_name: Events}
far:
  type: aws_sns_topic
  import_id: '{id}@{region}'
  attributes: {name: far, region: eu-west-1}
subscription:
  type: aws_sns_topic_subscription
  attributes: {topic_arn: '${topic.arn}', protocol: sqs, endpoint: '${queue.arn}', filter_policy: '{"kind":
      ["a"]}'}
function:
  type: aws_lambda_function
  attributes:
    function_name: worker
    role: ${role.arn}
    runtime: python3.12
    handler: app.handle
    filename: code.zip
    environment:
    - variables: {QUEUE: '${queue.name}', log_level: info}
    timeouts:
    - {create: 5m}
permission:
  type: aws_lambda_permission
  import_id: '{function_name}/{statement_id}'
  attributes: {statement_id: sns, function_name: '${function.function_name}', action: 'lambda:InvokeFunction',
    principal: sns.amazonaws.com}
key:
  type: aws_kms_key
  attributes: {description: data, enable_key_rotation: true, deletion_window_in_days: 7}
alias:
  type: aws_kms_alias
  attributes: {name: alias/data, target_key_id: '${key.key_id}'}
secret:
  type: aws_secretsmanager_secret
  attributes: {name: db-password, recovery_window_in_days: 0}
password:
  type: aws_secretsmanager_secret_version
  attributes: {secret_id: '${secret.id}', secret_string_wo: hidden-first, secret_string_wo_version: 1}
setting:
  type: aws_ssm_parameter
  attributes: {name: /app/setting, type: String, value: hidden-plain, description: a setting}
token:
  type: aws_ssm_parameter
  attributes: {name: /app/token, type: SecureString, value_wo: hidden-token, value_wo_version: 1}
zone:
  type: aws_route53_zone
  attributes: {name: example.test}
record:
  type: aws_route53_record
  attributes:
    zone_id: ${zone.zone_id}
    name: www.example.test
    type: A
    ttl: 60
    records: [10.0.0.9, 10.0.0.1]
balancer:
  type: aws_lb
  attributes:
    name: front
    subnets: ['${left.id}', '${right.id}']
    security_groups: ['${web.id}']
targets:
  type: aws_lb_target_group
  attributes:
    name: targets
    port: 80
    protocol: HTTP
    vpc_id: ${vpc.id}
    health_check:
    - {path: /up}
listener:
  type: aws_lb_listener
  attributes:
    load_balancer_arn: ${balancer.arn}
    port: 80
    protocol: HTTP
    default_action:
    - {type: forward, target_group_arn: '${targets.arn}'}
path:
  type: aws_lb_listener_rule
  attributes:
    listener_arn: ${listener.arn}
    priority: 10
    action:
    - {type: forward, target_group_arn: '${targets.arn}'}
    condition:
    - path_pattern:
      - values: [/z/*, /a/*]
    - host_header:
      - values: [www.example.test]
template:
  type: aws_launch_template
  attributes:
    name: nodes
    instance_type: t3.micro
    vpc_security_group_ids: ['${web.id}']
    monitoring:
    - {enabled: true}
    block_device_mappings:
    - device_name: /dev/xvda
      ebs:
      - {volume_size: 20, encrypted: 'true'}
cluster:
  type: aws_ecs_cluster
  import_id: '{name}'
  attributes:
    name: main
    setting:
    - {name: containerInsights, value: enabled}
task:
  type: aws_ecs_task_definition
  import_id: '{arn}'
  attributes:
    family: web
    container_definitions: '[{"name": "web", "image": "web:1", "memory": 128, "essential": true, "environment":
      [{"name": "B", "value": "2"}, {"name": "A", "value": "1"}]}]'
    volume:
    - {name: scratch}
logs:
  type: aws_cloudwatch_log_group
  attributes: {name: /app/logs, retention_in_days: 7}
blocked:
  type: aws_wafv2_ip_set
  import_id: '{id}/{name}/{scope}'
  attributes:
    name: blocked
    scope: REGIONAL
    ip_address_version: IPV4
    addresses: [10.7.0.0/16, 10.6.0.0/16]
