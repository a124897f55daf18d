"""explain.py - makes a failed check() show its condition and the values that it compared.

install() rewrites each statement check(CONDITION, WHAT) of the modules that are imported
afterwards, so that the operands are recorded while the condition is evaluated. Nothing is
evaluated twice."""
import ast
import importlib.machinery
import sys

VALUE_MAX = 600  # characters of one value
BLOCKS = "body", "orelse", "finalbody", "handlers", "cases"


class Operands:
    """The values within one evaluation of a condition."""

    def __init__(self, condition):
        self.condition, self.values = condition, []

    def __call__(self, operand, value):
        self.values.append((operand, value))
        return value

    def __str__(self):
        def shown(value):
            text = repr(value)
            return text if len(text) <= VALUE_MAX else text[:VALUE_MAX] + "..."
        return "\n".join([f"expected: {self.condition}",
                          *(f"got: {operand} = {shown(value)}" for operand, value in self.values)])


def record(node):
    """Returns an expression with the value of node, which records node's operands."""
    if isinstance(node, ast.BoolOp):
        node.values = [record(value) for value in node.values]
    elif isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        node.operand = record(node.operand)
    elif isinstance(node, ast.Compare):
        node.left, *node.comparators = map(record, (node.left, *node.comparators))
    elif any(isinstance(part, ast.Name) for part in ast.walk(node)):
        at = position(node)
        return ast.Call(ast.Name("_operands", ast.Load(), **at),
                        [ast.Constant(ast.unparse(node), **at), node], [], **at)
    return node


def position(node):
    return {name: getattr(node, name)
            for name in ("lineno", "col_offset", "end_lineno", "end_col_offset")}


def is_check(node):
    return isinstance(node, ast.Call) and len(node.args) == 2 and not node.keywords and \
        ast.unparse(node.func) in ("check", "node.check") and \
        not any(isinstance(argument, ast.Starred) for argument in node.args)


def rewrite(block):
    for statement in block:
        for name in BLOCKS:
            rewrite(getattr(statement, name, ()))
        if isinstance(statement, ast.Expr) and is_check(call := statement.value):
            condition, at = call.args[0], position(call.args[0])
            begin = ast.NamedExpr(
                ast.Name("_operands", ast.Store(), **at),
                ast.Call(ast.Name("_Operands", ast.Load(), **at),
                         [ast.Constant(ast.unparse(condition), **at)], [], **at), **at)
            call.args[0] = ast.BoolOp(ast.And(), [begin, record(condition)], **at)
            call.args.append(ast.Name("_operands", ast.Load(), **at))


class Loader(importlib.machinery.SourceFileLoader):
    def get_code(self, fullname):
        tree = ast.parse(self.get_data(self.path), self.path)
        rewrite(tree.body)
        return compile(tree, self.path, "exec")

    def exec_module(self, module):
        module._Operands = Operands  # pylint: disable=protected-access
        super().exec_module(module)


def install(folders):
    for folder in folders:
        sys.path_importer_cache[folder] = importlib.machinery.FileFinder(folder, (Loader, [".py"]))
