/** The parts of OpenAPI 3.1 and JSON Schema that the document uses. */
export type Schema =
  | { readonly $ref: string }
  | {
      readonly type: 'object';
      readonly description?: string;
      readonly properties?: Readonly<Record<string, Schema>>;
      readonly required?: readonly string[];
      readonly additionalProperties?: Schema | boolean;
    }
  | {
      readonly type: 'array';
      readonly description?: string;
      readonly items: Schema;
      readonly minItems?: number;
    }
  | {
      readonly type: 'string';
      readonly description?: string;
      readonly format?: 'date-time' | 'uri' | 'uuid';
      readonly enum?: readonly string[];
      readonly pattern?: string;
      readonly default?: string;
    }
  | {
      readonly type: 'integer' | 'number';
      readonly description?: string;
      readonly minimum?: number;
      readonly maximum?: number;
      readonly default?: number;
    }
  | { readonly type: 'boolean'; readonly description?: string; readonly default?: boolean }
  | { readonly anyOf: readonly Schema[]; readonly description?: string };

export type Content = Readonly<Record<string, { readonly schema: Schema }>>;

export interface ResponseDoc {
  readonly description: string;
  readonly headers?: Readonly<Record<string, { readonly description: string; readonly schema: Schema }>>;
  /** Absent if the body is empty. */
  readonly content?: Content;
}

export interface Operation {
  readonly operationId: string;
  readonly tags: readonly [string];
  readonly summary: string;
  readonly description?: string;
  readonly parameters?: readonly object[];
  readonly requestBody?: { readonly required: true; readonly content: Content };
  readonly responses: Readonly<Record<string, ResponseDoc>>;
}
