"""A temporary repository in which the ordinary check can examine a commit that is not checked out.

It borrows the objects, refs and shallow boundary of the user's repository, which stays as it is. Git writes only
the objects of a merge here, and no file of the working tree, so no filter, hook or attribute acts on them.
"""
